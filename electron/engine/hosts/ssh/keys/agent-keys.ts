/**
 * Sorts the keys of an SSH agent. The most likely ones come first, because hosts limit the attempts (MaxAuthTries is
 * 6).
 */
import ssh2, { type BaseAgent, type IdentityCallback, type ParsedKey } from 'ssh2';
import { decodeText, MAX_SECRET_FILE_BYTES } from '../../../../contract/basics/text-file.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import { readSmallFile } from '../../../state/computer/small-file.ts';
import { SshWireReader } from '../basics/wire.ts';
import { openPrivateKey } from './private-key.ts';

type Key = ParsedKey | string | Buffer;

/** An SSH agent that only shows ssh2 the keys that `choose` returns. */
export class ChosenKeysAgent extends ssh2.BaseAgent<Key> {
  readonly #inner: BaseAgent<Key>;
  readonly #choose: (keys: readonly string[]) => readonly string[];
  /** Offered public keys (wire format, base64). Empty until ssh2 has asked. */
  offered: readonly string[] = [];

  constructor(socket: string, choose: (keys: readonly string[]) => readonly string[]) {
    super();
    this.#inner = ssh2.createAgent(socket);
    this.#choose = choose;
  }

  override getIdentities(callback: IdentityCallback<Key>): void {
    this.#inner.getIdentities((error, keys) => {
      if (error || keys === undefined) {
        callback(error ?? new Error('the agent listed no keys'));
        return;
      }
      const byWire = new Map((keys as Key[]).map((key) => [wireOf(key), key] as const));
      this.offered = this.#choose([...byWire.keys()]);
      callback(
        null,
        this.offered.flatMap((wire) => byWire.get(wire) ?? []),
      );
    });
  }

  override sign(...signing: unknown[]): void {
    (this.#inner.sign as (...all: unknown[]) => void).apply(this.#inner, signing);
  }
}

/** Puts the keys of `first` before the others. With `only`, omits the others. Pure. */
export function chooseSshAgentKeys(
  keys: readonly string[],
  request: { first: readonly string[]; only: boolean },
): readonly string[] {
  const named = request.first.filter((key) => keys.includes(key));
  return request.only ? named : [...named, ...keys.filter((key) => !named.includes(key))];
}

/**
 * The public key (wire format, base64) of a private key file. Needs no passphrase: reads the .pub file, or the
 * private key file itself, where OpenSSH's format has it unencrypted. null: neither can be read.
 */
export async function publicKeyOf(path: string): Promise<string | null> {
  const text = async (file: string): Promise<string> =>
    await readSmallFile(file, MAX_SECRET_FILE_BYTES, { allowsPipe: true }).then(decodeText, () => '');
  const beside = /^(?:ssh|ecdsa|sk)-\S+ (\S+)/.exec(await text(path.endsWith('.pub') ? path : `${path}.pub`))?.[1];
  return beside ?? publicPartOf(await text(path));
}

/**
 * Format of OpenSSH's PROTOCOL.key: a magic text, cipher, key derivation with options, the number of keys, then the
 * first public key.
 */
function publicPartOf(privateKey: string): string | null {
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(privateKey)?.[1];
  if (body === undefined) {
    const opened = openPrivateKey(Buffer.from(privateKey));
    if (opened.kind !== 'open') return null;
    const parsed = ssh2.utils.parseKey(opened.key, opened.passphrase);
    return parsed instanceof Error ? null : wireOf(parsed) || null;
  }
  const reader = new SshWireReader(Buffer.from(body, 'base64').subarray('openssh-key-v1\0'.length));
  return tryOrNull(() => {
    for (let skipped = 0; skipped < 3; skipped++) reader.string();
    reader.uint32();
    return reader.string().toString('base64');
  });
}

function wireOf(key: Key): string {
  if (key instanceof Buffer) return key.toString('base64');
  const parsed = typeof key === 'string' ? ssh2.utils.parseKey(key) : key;
  return 'getPublicSSH' in parsed ? parsed.getPublicSSH().toString('base64') : '';
}
