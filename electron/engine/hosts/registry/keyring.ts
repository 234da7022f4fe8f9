/**
 * Stores passwords and passphrases in the desktop's keyring if the operator wants that. Uses the freedesktop.org
 * Secret Service (GNOME Keyring, KWallet, KeePassXC) through libsecret's `secret-tool`. Secrets are passed through
 * stdin and stdout, never as arguments.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { desktopConventions } from '../../state/computer/system.ts';
import { memorySecretStore, type SecretStore } from './secrets.ts';

const TOOL = 'secret-tool';
/** Long enough for a person to unlock the keyring. */
const TIMEOUT_MS = 60_000;
const PROBE_TIMEOUT_MS = 3000;

/** Uses the keyring if there is one, otherwise memory. */
export async function openSecretStore(): Promise<SecretStore> {
  if (!(await hasKeyring())) return memorySecretStore();
  return { persistent: true, get: lookUp, set: store, delete: clear };
}

async function hasKeyring(): Promise<boolean> {
  if (!desktopConventions.usesSecretService || !process.env['DBUS_SESSION_BUS_ADDRESS']) return false;
  try {
    // Look up a secret that does not exist. The tool then prints an error only if there is no keyring.
    const { stderr } = await run(['lookup', ...attributes('probe:')], { timeoutMs: PROBE_TIMEOUT_MS });
    return stderr === '';
  } catch {
    return false;
  }
}

function attributes(key: string): string[] {
  return ['application', 'synod', 'secret', key];
}

/** null: there is no such secret, or the keyring stays locked. */
async function lookUp(key: string): Promise<string | null> {
  const { code, stdout } = await run(['lookup', ...attributes(key)]);
  return code === 0 && stdout !== '' ? stdout : null;
}

async function store(key: string, secret: string): Promise<void> {
  const { code, stderr } = await run(['store', `--label=Synod: ${key}`, ...attributes(key)], { stdin: secret });
  if (code !== 0) throw new Error(`the keyring did not store it: ${stderr.trim() || `exit code ${code}`}`);
}

async function clear(key: string): Promise<void> {
  await run(['clear', ...attributes(key)]);
}

/** Rejects if the tool is missing or does not end in time. */
async function run(words: readonly string[], { stdin = '', timeoutMs = TIMEOUT_MS } = {}) {
  const child = spawn(TOOL, words, { stdio: 'pipe', timeout: timeoutMs, killSignal: 'SIGKILL' });
  child.stdin.on('error', () => {}).end(stdin);
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  if (child.exitCode === null) throw new Error(`${TOOL} did not exit`);
  return { code: child.exitCode, stdout, stderr };
}
