/** Fields for the kind of a fault and its settings. */
import { faultName } from '../../../../cluster-node/contract/fault.ts';
import { type Action, actionSchema } from '../../../../electron/contract/actions.ts';
import {
  type FaultKindName,
  type FaultSetting,
  faultFields,
  faultForms,
  faultKinds,
  faultSettings,
} from '../../../../electron/contract/fault-forms.ts';
import { SelectField, TextField } from '../../../ui/field.tsx';

export interface FaultChoice {
  readonly kind: FaultKindName;
  /** What was typed into the fields. */
  readonly texts: Partial<Record<FaultSetting, string>>;
}

export function labelOf(kind: FaultKindName): string {
  return faultName(kind).replace(/^./, (letter) => letter.toUpperCase());
}

/** `rest` has the action's other fields. null: a setting is not valid, or no target is selected. */
export function actionOf(choice: FaultChoice, rest: object): Action | null {
  const numbers = Object.fromEntries(faultForms[choice.kind].settings.map((name) => [name, numberOf(choice, name)]));
  return actionSchema.safeParse({ ...faultFields(choice.kind, numbers), ...rest }).data ?? null;
}

/** NaN: the text is not a whole number within the limits. */
function numberOf({ texts }: FaultChoice, name: FaultSetting): number {
  const { min, max, usual } = faultSettings[name];
  const text = texts[name]?.trim() ?? String(usual);
  return /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? Number(text) : Number.NaN;
}

/** Offers link faults if the current choice is a link fault, otherwise node faults. */
export function FaultChoiceFields({
  choice,
  onChange,
}: {
  choice: FaultChoice;
  onChange: (choice: FaultChoice) => void;
}) {
  const { on, settings } = faultForms[choice.kind];
  const kinds = faultKinds.filter((kind) => (faultForms[kind].on === 'links') === (on === 'links'));
  return (
    <>
      <SelectField
        label="Fault"
        options={kinds.map((kind) => ({ value: kind, label: labelOf(kind) }))}
        value={choice.kind}
        onChange={(event) => onChange({ ...choice, kind: event.target.value as FaultKindName })}
        className="w-36"
      />
      {settings.map((name) => {
        const { label, unit, min, max, usual } = faultSettings[name];
        return (
          <TextField
            key={name}
            label={`${label}, ${unit === 'percent' ? '%' : unit}`}
            inputMode="numeric"
            value={choice.texts[name] ?? usual}
            problem={Number.isNaN(numberOf(choice, name)) ? `${min} to ${max}` : null}
            onChange={(event) => onChange({ ...choice, texts: { ...choice.texts, [name]: event.target.value } })}
            className="w-24"
          />
        );
      })}
    </>
  );
}
