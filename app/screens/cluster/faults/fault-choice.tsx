/** Fields for the kind of a fault and its settings. */
import { faultTitle } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  describeFault,
  type FaultKindName,
  faultKinds,
  faultSettings,
  type SettingName,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { type Action, actionSchema } from '../../../../electron/contract/actions.ts';
import {
  bareNumber,
  bareRange,
  bareUnit,
  faultFields,
  readSetting,
} from '../../../../electron/contract/fault-forms.ts';
import { SelectField, TextField } from '../../../ui/field.tsx';

export interface FaultChoice {
  readonly kind: FaultKindName;
  /** What was typed into the fields. */
  readonly texts: Partial<Record<SettingName, string>>;
}

/** `rest` has the action's other fields. null: a setting is not valid, or no target is selected. */
export function actionOf(choice: FaultChoice, rest: object): Action | null {
  const numbers = Object.fromEntries(describeFault(choice.kind).settings.map((name) => [name, numberOf(choice, name)]));
  return actionSchema.safeParse({ ...faultFields(choice.kind, numbers), ...rest }).data ?? null;
}

/** NaN: the text is not a value within the limits. */
function numberOf({ texts }: FaultChoice, name: SettingName): number {
  const text = texts[name];
  const value = text === undefined ? faultSettings[name].usual : readSetting(faultSettings[name], text);
  return typeof value === 'number' ? value : Number.NaN;
}

function formOf(kind: FaultKindName): string {
  const { on } = describeFault(kind);
  return on === 'node' || on === 'cluster' ? 'nodes' : on;
}

/** Offers the faults that are aimed like the current choice: at links, at clients or at nodes. */
export function FaultChoiceFields({
  choice,
  onChange,
}: {
  choice: FaultChoice;
  onChange: (choice: FaultChoice) => void;
}) {
  const { settings } = describeFault(choice.kind);
  const kinds = faultKinds.filter((kind) => formOf(kind) === formOf(choice.kind));
  return (
    <>
      <SelectField
        label="Fault"
        options={kinds.map((kind) => ({ value: kind, label: faultTitle(kind) }))}
        value={choice.kind}
        onChange={(event) => onChange({ ...choice, kind: event.target.value as FaultKindName })}
        className="min-w-36"
      />
      {settings.map((name) => {
        const setting = faultSettings[name];
        return (
          <TextField
            key={name}
            label={`${setting.label}, ${bareUnit(setting)}`}
            value={choice.texts[name] ?? bareNumber(setting, setting.usual)}
            problem={Number.isNaN(numberOf(choice, name)) ? bareRange(setting) : null}
            onChange={(event) => onChange({ ...choice, texts: { ...choice.texts, [name]: event.target.value } })}
            className={bareUnit(setting).length > 2 ? 'w-32' : 'w-24'}
          />
        );
      })}
    </>
  );
}
