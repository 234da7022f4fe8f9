/** The fields for the settings of a new or existing cluster. */
import { settingOwners } from '../../cluster-node/shared/contract/services/service.ts';
import {
  type ClusterSettings,
  parseSetting,
  type SettingName,
  type SettingsChange,
  settingNames,
  settingTexts,
} from '../../electron/contract/model/settings.ts';
import { SelectField, TextField } from '../ui/field.tsx';

/** The settings that each side of a pair has for itself. */
export const placementSettings = settingNames.filter((name) => settingOwners[name] === 'placement');

/** Texts of the fields that were edited. */
export type SettingsForm = Readonly<Partial<Record<SettingName, string>>>;

/** null: a field is invalid. */
export function settingsChangeFromForm(typed: SettingsForm): SettingsChange | null {
  const changes = settingNames.map((name) => (typed[name] === undefined ? {} : parseSetting(name, typed[name])));
  return changes.some((change) => typeof change === 'string') ? null : Object.assign({}, ...changes);
}

interface SettingsFieldsProps {
  /** Default: all. */
  readonly names?: readonly SettingName[];
  readonly before: ClusterSettings;
  /** The preview proposes these, so their fields are empty until they are edited. */
  readonly proposed?: readonly SettingName[] | undefined;
  /** Why a valid value does not fit the cluster. */
  readonly misfits?: Partial<Record<SettingName, string>>;
  readonly typed: SettingsForm;
  readonly onChange: (typed: SettingsForm) => void;
}

export function SettingsFields({
  names = settingNames,
  before,
  proposed,
  misfits,
  typed,
  onChange,
}: SettingsFieldsProps) {
  return (
    <div className="grid grid-cols-2 gap-3 *:only:col-span-2">
      {names.map((name) => {
        const { label, meaning, forms, choices, show, showPlain = show } = settingTexts[name];
        const isProposed = proposed?.includes(name) ?? false;
        const text = typed[name] ?? (isProposed ? '' : showPlain(before));
        const field = {
          label,
          value: text,
          onChange: ({ target: { value } }: { target: { value: string } }) => {
            const { [name]: _, ...others } = typed;
            onChange(isProposed && value === '' ? others : { ...others, [name]: value });
          },
        };
        const options = choices?.map((value) => ({ value, label: value }));
        if (options) return <SelectField key={name} {...field} hint={meaning} options={options} />;
        const change = isProposed && text === '' ? {} : parseSetting(name, text);
        return (
          <TextField
            key={name}
            {...field}
            placeholder={isProposed ? 'to suit the source' : undefined}
            hint={`${meaning}: ${forms}`}
            problem={typeof change === 'string' ? change : misfits?.[name]}
          />
        );
      })}
    </div>
  );
}
