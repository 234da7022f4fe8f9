/** The fields for the settings of a new or existing cluster. */
import {
  type ClusterSettings,
  parseSetting,
  type SettingName,
  type SettingsChange,
  settingNames,
  settingTexts,
} from '../../electron/contract/model/settings.ts';
import { SelectField, TextField } from '../ui/field.tsx';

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
  /** Why a valid value does not fit the cluster. */
  readonly misfits?: Partial<Record<SettingName, string>>;
  readonly typed: SettingsForm;
  readonly onChange: (typed: SettingsForm) => void;
}

export function SettingsFields({ names = settingNames, before, misfits, typed, onChange }: SettingsFieldsProps) {
  return (
    <div className="grid grid-cols-2 gap-3 *:only:col-span-2">
      {names.map((name) => {
        const { label, meaning, forms, choices, show, showPlain = show } = settingTexts[name];
        const text = typed[name] ?? showPlain(before);
        const field = {
          label,
          value: text,
          onChange: (event: { target: { value: string } }) => onChange({ ...typed, [name]: event.target.value }),
        };
        const options = choices?.map((value) => ({ value, label: value }));
        if (options) return <SelectField key={name} {...field} hint={meaning} options={options} />;
        const change = parseSetting(name, text);
        return (
          <TextField
            key={name}
            {...field}
            hint={`${meaning}: ${forms}`}
            problem={typeof change === 'string' ? change : misfits?.[name]}
          />
        );
      })}
    </div>
  );
}
