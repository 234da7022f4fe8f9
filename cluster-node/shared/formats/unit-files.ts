/** Where systemd finds a unit's drop-ins, and what may be told about them. */
import type { ObservedChange } from '../contract/common/observed-change.ts';
import type { NodeSystemdUnit } from '../contract/host/host-layout.ts';

const MAX_SETTINGS = 12;
/** Any other value may be a command or a secret. */
const HARMLESS_VALUE = /^(\d{1,15}(\.\d{1,3})?([KMGT%s]|ms|min)?|yes|no|true|false|on|off|strict|full|infinity|)$/;

/** `systemctl set-property` writes to the `.control` folders. `userRuntimeDir`: a login's `XDG_RUNTIME_DIR`. */
export function unitFoldersOf({ scope, path }: NodeSystemdUnit, userRuntimeDir: string): string[] {
  const lasting = path.slice(0, path.lastIndexOf('/'));
  const runtime = `${scope === 'system' ? '/run' : userRuntimeDir}/systemd/${scope}`;
  return [lasting, runtime].flatMap((folder) => [folder, `${folder}.control`]);
}

/** A drop-in applies to one unit, to all units with a prefix of its name, or to all services (systemd.unit(5)). */
export function dropInFolderNamesOf({ name }: NodeSystemdUnit): string[] {
  const prefixes = [...name.matchAll(/-/g)].map(({ index }) => `${name.slice(0, index + 1)}.service`);
  return [name, ...prefixes, 'service'].map((one) => `${one}.d`);
}

export const fileChangeOf = (path: string): ObservedChange => ({ kind: 'file', text: `the file ${path} was changed` });

export function dropInChangeOf(path: string, content: string): ObservedChange {
  const settings = content
    .replaceAll(/^\s*[#;].*\n/gm, '')
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .flatMap((line) => {
      const [, name, value = ''] = /^([A-Z][A-Za-z]{1,50})\s*=\s*(.*)$/.exec(line.trim()) ?? [];
      return name === undefined ? [] : HARMLESS_VALUE.test(value) ? `${name}=${value}` : name;
    });
  const shown = [...settings.slice(0, MAX_SETTINGS), ...(settings.length > MAX_SETTINGS ? ['…'] : [])];
  return { kind: 'dropIn', text: `the drop-in ${path} was written${shown.length > 0 ? ` (${shown.join(', ')})` : ''}` };
}
