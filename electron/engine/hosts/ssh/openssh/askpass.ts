/**
 * Answers the questions of OpenSSH's client. The client starts the program in $SSH_ASKPASS. That sends the question
 * to the engine through a socket in the connection's private folder, and prints the answer. Secrets are never in
 * arguments, environment variables or files.
 */
import { once } from 'node:events';
import { chmod, writeFile } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import * as z from 'zod';
import { shellQuote } from '../basics/shell-command.ts';
import { type OpenSshLogin, type SecretCallback, type SshTarget, sshTargetLabel } from '../basics/target.ts';

/** The Node program that ssh starts. It must not contain single quotes, because the script wraps it in them. */
const PROGRAM = `
const socket = require("node:net").connect(process.argv[1]);
const hint = process.env.SSH_ASKPASS_PROMPT ?? "";
let answer = "";
socket.on("error", () => process.exit(1));
socket.setEncoding("utf8").on("data", (text) => (answer += text));
socket.on("end", () => (answer === "" ? process.exit(1) : process.stdout.write(answer)));
socket.write(JSON.stringify({ text: process.argv[2] ?? "", hint }) + "\\n");
`;

const askedSchema = z.object({ text: z.string(), hint: z.string() });

export interface AskpassOptions {
  folder: string;
  target: SshTarget;
  /** Path of the Node executable. */
  nodePath: string;
  /** Called before and after waiting for the operator. */
  waitingForSecret: (waiting: boolean) => void;
}

export class Askpass {
  /** Environment variables for ssh. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #parts: AskpassOptions;
  readonly #server = createServer((socket) => void this.#serve(socket));
  /** The last answers, by subject. If ssh asks again, the answer was wrong. */
  readonly #given = new Map<string, string>();
  /** The last key whose passphrase was missing or wrong. null: none. */
  lockedKey: { readonly path: string; readonly wasWrong: boolean } | null = null;

  constructor(parts: AskpassOptions) {
    this.#parts = parts;
    // Before OpenSSH 8.4, ssh only starts the program if there is a display.
    const display = process.env['DISPLAY'] ?? ':0';
    this.environment = { SSH_ASKPASS: join(parts.folder, 'askpass'), SSH_ASKPASS_REQUIRE: 'force', DISPLAY: display };
  }

  async start(): Promise<void> {
    const { folder, nodePath } = this.#parts;
    const socketPath = join(folder, 'ask');
    const path = join(folder, 'askpass');
    const run = `exec ${shellQuote(nodePath)} -e '${PROGRAM}' ${shellQuote(socketPath)} "$1"`;
    await writeFile(path, `#!/bin/sh\n${run}\n`, { mode: 0o700 });
    // Sets the mode independently of the umask.
    await chmod(path, 0o700);
    this.#server.listen(socketPath);
    await once(this.#server, 'listening');
  }

  close(): void {
    this.#server.close();
  }

  async #serve(socket: Socket): Promise<void> {
    socket.on('error', () => {});
    const line = await firstLine(socket);
    if (line === null) return;
    const asked = askedSchema.parse(JSON.parse(line));
    this.#parts.waitingForSecret(true);
    try {
      const question = parseAskpassQuestion(asked.text, asked.hint);
      if (question.kind === 'notice') await this.#showUntilClosed(question.text, socket);
      else {
        const answer = await this.#answer(question);
        socket.end(answer === null ? '' : `${answer}\n`);
      }
    } finally {
      this.#parts.waitingForSecret(false);
    }
  }

  /** ssh ends the program when the hardware key is touched. That wait does not count towards the login timeout. */
  async #showUntilClosed(text: string, socket: Socket): Promise<void> {
    const closed = once(socket, 'close');
    socket.resume();
    void this.#ask({ title: text, text: null });
    await closed;
  }

  /** null: there is no answer. */
  async #answer(question: Exclude<AskpassQuestion, { kind: 'notice' }>): Promise<string | null> {
    const password = this.#login.secrets.password(sshTargetLabel(this.#parts.target));
    switch (question.kind) {
      case 'passphrase':
        return await this.#passphrase(question.keyPath);
      case 'password':
        return await this.#secret(password, `password ${question.login}`);
      case 'question':
        // Hosts with PAM often only accept a password as the answer to a question.
        if (this.#login.auth.kind === 'password' && /password/i.test(question.text))
          return await this.#secret(password, `password ${question.login}`);
        return (await this.#ask({ title: '', text: question.text }))?.[0] ?? null;
      case 'confirmation':
        return null;
    }
  }

  async #ask({ title, text }: { title: string; text: string | null }): Promise<readonly string[] | null> {
    const prompts = text === null ? [] : [{ text, echo: false }];
    return await this.#login.secrets
      .answer(sshTargetLabel(this.#parts.target))({ title, instructions: '', prompts })
      .catch(() => null);
  }

  async #passphrase(path: string): Promise<string | null> {
    const before = this.#given.get(path);
    const answer = await this.#secret(this.#login.secrets.passphrase(path), path);
    this.lockedKey = answer === null ? { path, wasWrong: before !== undefined } : null;
    return answer;
  }

  async #secret(ask: SecretCallback, about: string): Promise<string | null> {
    const before = this.#given.get(about);
    // The operator declined. The error is dropped, because its text might contain typed input.
    const answer = await ask(before !== undefined).catch(() => null);
    if (answer === null || answer === before) return null;
    this.#given.set(about, answer);
    return answer;
  }

  get #login(): OpenSshLogin {
    const login = this.#parts.target.openSsh;
    if (login === undefined) throw new TypeError('a target of another transport');
    return login;
  }
}

/** null: the connection ended before. */
async function firstLine(socket: Socket): Promise<string | null> {
  let text = '';
  for await (const chunk of socket.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
    text += String(chunk);
    const end = text.indexOf('\n');
    if (end !== -1) return text.slice(0, end);
  }
  return null;
}

type AskpassQuestion =
  | { kind: 'passphrase'; keyPath: string }
  /** `login`: "user@host". null: the question does not contain it. */
  | { kind: 'password'; login: string }
  | { kind: 'question'; login: string | null; text: string }
  /** Needs no answer: a hardware key waits for a touch. */
  | { kind: 'notice'; text: string }
  /** A yes/no question. It is always declined, because the operator has not asked for what it would allow. */
  | { kind: 'confirmation' };

/**
 * Recognises the questions of OpenSSH's client by their text (readpass.c, sshconnect2.c, ssh-sk-client.c). Pure.
 * `hint`: value of $SSH_ASKPASS_PROMPT.
 */
export function parseAskpassQuestion(text: string, hint: string): AskpassQuestion {
  if (hint === 'none') return { kind: 'notice', text };
  if (hint === 'confirm' || /\(yes\/no/.test(text)) return { kind: 'confirmation' };
  const keyPath = /^Enter passphrase for (?:key )?'?(.+?)'?: ?$/.exec(text)?.[1];
  if (keyPath !== undefined) return { kind: 'passphrase', keyPath };
  const login = /^(\S+@\S+)'s password: ?$/.exec(text)?.[1];
  if (login !== undefined) return { kind: 'password', login };
  const [, asker, rest] = /^\((\S+@\S+)\) ([^]*)$/.exec(text) ?? [];
  return { kind: 'question', login: asker ?? null, text: rest ?? text };
}
