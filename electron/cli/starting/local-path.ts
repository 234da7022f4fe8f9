import { resolve } from 'node:path';
import { expandTilde } from '../../engine/hosts/ssh/config/tokens.ts';
import { localSshConfigEnvironment } from '../../engine/hosts/ssh/config/world.ts';

/** Makes a typed path absolute. Expands `~`, because shells do not in `--key=~/.ssh/id_ed25519`. */
export function resolveLocalPath(typed: string): string {
  return resolve(typed.startsWith('~') ? expandTilde(typed, localSshConfigEnvironment()) : typed);
}
