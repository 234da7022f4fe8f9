/** The fields for the settings of a new or existing cluster. */
import {
  type ClusterSettings,
  readSetting,
  type SettingName,
  settingNames,
  type SettingsChange,
  settingTexts,
} from '../../electron/contract/settings.ts';
import { TextField } from '../ui/field.tsx';

/** Texts of the fields that were edited. */
export type TypedSettings = Readonly<Partial<Record<SettingName, string>>>;

/** null: a field is invalid. */
export function settingsChangeOf(typed: TypedSettings): SettingsChange | null {
  const changes = settingNames.map((name) => (typed[name] === undefined ? {} : readSetting(name, typed[name])));
  return changes.some((change) => typeof change === 'string') ? null : Object.assign({}, ...changes);
}

interface SettingsFieldsProps {
  /** Default: all. */
  readonly names?: readonly SettingName[];
  readonly before: ClusterSettings;
  readonly typed: TypedSettings;
  readonly onChange: (typed: TypedSettings) => void;
}

export function SettingsFields({ names = settingNames, before, typed, onChange }: SettingsFieldsProps) {
  return (
    <div className="grid grid-cols-2 gap-3 *:only:col-span-2">
      {names.map((name) => {
        const { label, meaning, forms, show } = settingTexts[name];
        const text = typed[name] ?? show(before);
        const change = readSetting(name, text);
        return (
          <TextField
            key={name}
            label={label}
            hint={`${meaning}: ${forms}`}
            problem={typeof change === 'string' ? change : null}
            value={text}
            onChange={(event) => onChange({ ...typed, [name]: event.target.value })}
          />
        );
      })}
    </div>
  );
}
