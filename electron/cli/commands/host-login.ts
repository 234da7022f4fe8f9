/** The login options of `synod host add` and `synod host change`. */
import { type Command, Option } from 'commander';
import type { HostNetwork } from '../../contract/host-network.ts';
import type { HostAuth } from '../../contract/login.ts';
import type { HostView } from '../../contract/model.ts';
import { parseFingerprint } from '../fingerprint.ts';
import { localPath } from '../local-path.ts';
import { wholeNumber } from './lab.ts';

export interface LoginOptions extends HostNetwork {
  readonly address?: string;
  readonly port?: number;
  readonly user?: string;
  readonly alias?: string;
  readonly via?: string;
  readonly transport?: HostView['transport'];
  readonly key?: string;
  readonly agent?: boolean;
  readonly passwordStdin?: boolean;
  readonly fingerprint?: string;
  /** Only `host add` has it. Several are separated by commas. */
  readonly label?: string;
}

/** Adds the options with the same meaning in both commands. */
export function addLoginOptions(command: Command, fingerprint: string): Command {
  return command
    .option('--port <port>', 'SSH port', wholeNumber(1, 65535))
    .option('--user <user>', 'login user')
    .option('--key <file>', 'private key for the login')
    .addOption(new Option('--agent', 'use only the SSH agent').conflicts(['key', 'passwordStdin']))
    .option('--password-stdin', "read the login's password, or the key's passphrase, from stdin")
    .option('--fingerprint <SHA256:…>', fingerprint, parseFingerprint);
}

/** `default` if no option was given. */
export function authOf(given: LoginOptions): HostAuth {
  if (given.key !== undefined) return { kind: 'key', path: localPath(given.key) };
  if (given.agent) return { kind: 'agent' };
  if (given.passwordStdin) return { kind: 'password' };
  return { kind: 'default' };
}
