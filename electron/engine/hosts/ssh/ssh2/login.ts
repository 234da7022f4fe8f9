/** Tries the target's login methods one after the other. Asks for a secret only when it is needed. */
import ssh2, { type AnyAuthMethod, type AuthenticationType, type ParsedKey } from 'ssh2';
import { MAX_SECRET_FILE_BYTES } from '../../../../contract/basics/text-file.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import { defaultSshAgent } from '../../../state/computer/programs.ts';
import { readSmallFile } from '../../../state/computer/small-file.ts';
import type { LoginQuestions, SshAuth, SshTarget } from '../basics/target.ts';
import { ChosenKeysAgent, chooseSshAgentKeys, publicKeyOf } from '../keys/agent-keys.ts';
import { whyLoginKeyIsExcluded } from '../keys/key-algorithms.ts';
import { type OpenedPrivateKey, openPrivateKey } from '../keys/private-key.ts';

export interface LoginObserver {
  /** Called before and after waiting for the operator, because that time does not count towards the login timeout. */
  waitingForSecret: (waiting: boolean) => void;
}

type Accepted = readonly AuthenticationType[] | null;
type AuthOf<K extends SshAuth['kind']> = Extract<SshAuth, { kind: K }>;

/** How often to ask for a secret before trying the next method. Same as ssh's NumberOfPasswordPrompts. */
const MAX_TRIES = 3;

/** One login. ssh2 calls `next` until it returns false. `tried` describes the result of each method. */
export class Ssh2Login {
  readonly tried: string[] = [];
  /** True if all methods were tried. */
  exhausted = false;
  /** The login would use an SSH agent, but the environment names none. */
  lacksAgent = false;
  /** Path of an encrypted key whose format Synod's own SSH cannot read. */
  unsupportedKey: string | null = null;
  /** True if a key was not offered, because the SSH configuration forbids it. */
  hasExcludedKey = false;
  #locked: { readonly path: string; readonly wasWrong: boolean } | null = null;
  #offered = false;
  readonly #keyFiles: ParsedKey[] = [];
  readonly #target: SshTarget;
  readonly #watch: LoginObserver;
  readonly #left: SshAuth[];
  #askedForMethods = false;
  #agent: ChosenKeysAgent | null = null;
  #lastPassword: string | null = null;
  #passwords = 0;

  constructor(target: SshTarget, watch: LoginObserver) {
    this.#target = target;
    this.#watch = watch;
    this.#left = [...target.auth];
  }

  /** `allowed`: methods that the host accepts now. null: it has not said so yet. */
  async next(allowed: Accepted): Promise<AnyAuthMethod | false> {
    const username = this.#target.user;
    if (!this.#askedForMethods) {
      this.#askedForMethods = true;
      return { type: 'none', username };
    }
    for (let auth = this.#left.shift(); auth !== undefined; auth = this.#left.shift()) {
      const method = await this.#methodFor(auth, allowed);
      if (method === null) continue;
      this.#offered = true;
      return method;
    }
    this.exhausted = true;
    return false;
  }

  /** The key that could not be opened, if nothing else was offered to the host. */
  get lockedKey(): { readonly path: string; readonly wasWrong: boolean } | null {
    return this.#offered ? null : this.#locked;
  }

  /** The types of the keys that were offered, such as "ssh-ed25519". */
  get keyTypes(): string[] {
    const keys = [
      ...this.#keyFiles,
      ...(this.#agent?.offered ?? []).map((blob) => ssh2.utils.parseKey(Buffer.from(blob, 'base64'))),
    ];
    return [...new Set(keys.flatMap((key) => (key instanceof Error ? [] : key.type)))];
  }

  /** True if the host refused a password. */
  get hadPassword(): boolean {
    return this.#passwords > 0;
  }

  async #methodFor(auth: SshAuth, allowed: Accepted): Promise<AnyAuthMethod | null> {
    switch (auth.kind) {
      case 'key':
        return accepts(allowed, 'publickey')
          ? await this.#keyMethod(auth)
          : this.#skip(`key ${auth.path}: not accepted`);
      case 'agent':
        return accepts(allowed, 'publickey')
          ? await this.#agentMethod(auth)
          : this.#skip('SSH agent: keys are not accepted');
      case 'password':
        return await this.#passwordMethod(auth, allowed);
      case 'interactive':
        return this.#interactiveMethod(auth, allowed);
    }
  }

  async #keyMethod(auth: AuthOf<'key'>): Promise<AnyAuthMethod | null> {
    const text = await readSmallFile(auth.path, MAX_SECRET_FILE_BYTES, { allowsPipe: true }).catch(
      (error: Error) => error,
    );
    if (text instanceof Error) return this.#skip(`key ${auth.path}: ${text.message}`);
    const publicKey = this.#agent === null ? null : await publicKeyOf(auth.path);
    if (publicKey !== null && this.#agent?.offered.includes(publicKey)) return null;
    const opened = openPrivateKey(text);
    if (opened.kind === 'open') return this.#key(auth.path, opened);
    if (opened.kind === 'unusable') return this.#skip(`key ${auth.path}: not a private key`);
    return await this.#encryptedKey(auth, text);
  }

  /** Asks for the passphrase until the key opens or there are no new answers. */
  async #encryptedKey(auth: AuthOf<'key'>, text: Buffer): Promise<AnyAuthMethod | null> {
    let last: string | null = null;
    const ask = auth.passphrase;
    if (ask === undefined) return this.#skipLocked(auth.path, false);
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const passphrase = await this.#fromOperator(() => ask(last !== null));
      if (passphrase === null || passphrase === last) break;
      const opened = openPrivateKey(text, passphrase);
      if (opened.kind === 'open') return this.#key(auth.path, opened);
      if (opened.kind === 'unusable') {
        this.unsupportedKey = auth.path;
        return this.#skip(`key ${auth.path}: its format is not supported`);
      }
      last = passphrase;
    }
    return this.#skipLocked(auth.path, last !== null);
  }

  #key(path: string, { key, passphrase }: Extract<OpenedPrivateKey, { kind: 'open' }>): AnyAuthMethod | null {
    const parsed = ssh2.utils.parseKey(key, passphrase);
    if (parsed instanceof Error) return this.#skip(`key ${path}: not a private key`);
    if (!this.#isAllowed(parsed.getPublicSSH(), `key ${path}`)) return null;
    this.tried.push(`key ${path}: refused by the host`);
    this.#keyFiles.push(parsed);
    return { type: 'publickey', username: this.#target.user, key: parsed };
  }

  #isAllowed(publicKey: Buffer, name: string): boolean {
    const why = tryOrNull(() => whyLoginKeyIsExcluded(publicKey, this.#target));
    if (why === null) return true;
    this.tried.push(`${name}: not offered, because ${why}`);
    this.hasExcludedKey = true;
    return false;
  }

  async #agentMethod(auth: AuthOf<'agent'>): Promise<AnyAuthMethod | null> {
    const socket = auth.socket ?? defaultSshAgent() ?? '';
    this.lacksAgent = socket === '';
    if (socket === '') return this.#skip('SSH agent: none is running (SSH_AUTH_SOCK is not set)');
    const named = await Promise.all((auth.first ?? []).map(publicKeyOf));
    const first = named.filter((key) => key !== null);
    if (auth.only && first.length === 0) return null;
    this.tried.push('SSH agent: none of its keys was accepted');
    const isAllowed = (key: string): boolean => this.#isAllowed(Buffer.from(key, 'base64'), 'a key of the SSH agent');
    this.#agent = new ChosenKeysAgent(socket, (keys) =>
      chooseSshAgentKeys(keys, { first, only: auth.only ?? false }).filter(isAllowed),
    );
    return { type: 'agent', username: this.#target.user, agent: this.#agent };
  }

  async #passwordMethod(auth: AuthOf<'password'>, allowed: Accepted): Promise<AnyAuthMethod | null> {
    const byPrompt = !accepts(allowed, 'password');
    if (byPrompt && !accepts(allowed, 'keyboard-interactive')) return this.#skip('password: not accepted by the host');
    const password = await this.#fromOperator(() => auth.password(this.#lastPassword !== null));
    if (password === null) return this.#skip('password: none was given');
    if (password === this.#lastPassword) return null;
    this.#lastPassword = password;
    if (++this.#passwords < MAX_TRIES) this.#left.unshift(auth);
    if (this.#passwords === 1) this.tried.push('password: refused by the host');
    const username = this.#target.user;
    if (!byPrompt) return { type: 'password', username, password };
    // Hosts with PAM often only accept a password as the answer to a single prompt. Several prompts may ask for
    // something else.
    return {
      type: 'keyboard-interactive',
      username,
      prompt: (...asked) => {
        const [, , , prompts, finish] = asked;
        finish(prompts.length === 1 ? [password] : []);
      },
    };
  }

  #interactiveMethod(auth: AuthOf<'interactive'>, allowed: Accepted): AnyAuthMethod | null {
    if (!accepts(allowed, 'keyboard-interactive')) return this.#skip('keyboard-interactive: not offered by the host');
    this.tried.push('keyboard-interactive: the responses were not accepted');
    return {
      type: 'keyboard-interactive',
      username: this.#target.user,
      prompt: (...asked) => {
        const [title, instructions, , prompts, finish] = asked;
        const texts = prompts.map(({ prompt, echo }) => ({ text: prompt, echo: echo ?? false }));
        void this.#answers(auth, { title, instructions, prompts: texts }).then((answers) => finish([...answers]));
      },
    };
  }

  async #answers(auth: AuthOf<'interactive'>, questions: LoginQuestions): Promise<readonly string[]> {
    // Hosts send a final request without questions, which needs no person.
    if (questions.prompts.length === 0) return [];
    return (await this.#fromOperator(() => auth.answer(questions))) ?? [];
  }

  /** null: the operator has declined. The error is dropped, because its text might contain typed input. */
  async #fromOperator<T>(ask: () => Promise<T>): Promise<T | null> {
    this.#watch.waitingForSecret(true);
    try {
      return await ask();
    } catch {
      return null;
    } finally {
      this.#watch.waitingForSecret(false);
    }
  }

  #skipLocked(path: string, wasWrong: boolean): null {
    this.#locked = { path, wasWrong };
    return this.#skip(`key ${path}: ${wasWrong ? 'wrong passphrase' : 'encrypted, and no passphrase was given'}`);
  }

  #skip(why: string): null {
    this.tried.push(why);
    return null;
  }
}

function accepts(allowed: Accepted, type: AuthenticationType): boolean {
  return allowed === null || allowed.includes(type);
}
