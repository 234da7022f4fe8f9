/**
 * Shells on hosts for a person at the console, with the rights of the host's login. A terminal lives as long as its
 * output is read. The audit log says who opened one, where and when. Input and output are not stored.
 */
import type {
  TerminalEvent,
  TerminalInput,
  TerminalRequest,
  TerminalResize,
  TerminalAck,
} from '../../../contract/hosts/terminal.ts';
import { currentAuthor } from '../../state/computer/person.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import type { StoredHost } from '../../state/store/records.ts';
import type { HostContext } from '../registry/context.ts';
import type { HostShell } from '../ssh/host-channel.ts';

/**
 * Limits how much output a terminal may send before the console has shown it. Endless output then waits on the host,
 * and Ctrl-C does not have to wait behind megabytes of it.
 */
const CHARACTERS_AHEAD = 128 * 1024;

interface OpenTerminal {
  /** Only the person who opened the terminal may use it. */
  readonly owner: string;
  readonly shell: HostShell;
  readonly allowance: OutputFlowControl;
}

export class Terminals {
  readonly #deps: HostContext;
  readonly #open = new Map<string, OpenTerminal>();

  constructor(deps: HostContext) {
    this.#deps = deps;
  }

  /** The last event is always `ended`. Throws FailureError `notFound`. */
  open(request: TerminalRequest, signal = new AbortController().signal): AsyncGenerator<TerminalEvent, void, void> {
    return this.#session(this.#deps.hosts.get(request.hostId), request, signal);
  }

  async *#session(
    host: StoredHost,
    request: TerminalRequest,
    signal: AbortSignal,
  ): AsyncGenerator<TerminalEvent, void, void> {
    const terminalId = newId('t');
    let shell: HostShell | null = null;
    const close = () => shell?.close();
    signal.addEventListener('abort', close);
    try {
      const act = { kind: 'terminal', title: `Open a terminal on ${host.name} as ${host.user}`, host: host.name };
      shell = await this.#deps.audit.act(act, async () => {
        const connection = await this.#deps.hosts.connection(request.hostId, signal);
        return connection.shell(request, { signal });
      });
      const allowance = new OutputFlowControl(signal);
      this.#open.set(terminalId, { owner: currentAuthor(), shell, allowance });
      shell.stderr.resume();
      yield { kind: 'opened', terminalId, login: `${host.user}@${host.address}` };
      for await (const text of textOf(shell)) {
        yield { kind: 'output', text };
        await allowance.spend(text.length);
      }
      const { exitCode, error } = await shell.exited;
      yield { kind: 'ended', exitCode, failure: error && failureOf(error) };
    } catch (error) {
      yield { kind: 'ended', exitCode: null, failure: failureOf(error) };
    } finally {
      this.#open.delete(terminalId);
      signal.removeEventListener('abort', close);
      close();
    }
  }

  write({ terminalId, text }: TerminalInput): void {
    this.#get(terminalId).shell.stdin.write(text);
  }

  resize({ terminalId, ...size }: TerminalResize): void {
    this.#get(terminalId).shell.resize(size);
  }

  /** The console has shown this many characters, so the terminal may send as many more. */
  acknowledge({ terminalId, characters }: TerminalAck): void {
    this.#find(terminalId)?.allowance.grant(characters);
  }

  #find(terminalId: string): OpenTerminal | null {
    const terminal = this.#open.get(terminalId);
    return terminal?.owner === currentAuthor() ? terminal : null;
  }

  #get(terminalId: string): OpenTerminal {
    const terminal = this.#find(terminalId);
    if (terminal) return terminal;
    throw new FailureError({ kind: 'notFound', message: 'This terminal is closed.', nextStep: 'Open a new terminal.' });
  }
}

/** Yields output until the shell ends. `exited` says why it ended. */
async function* textOf(shell: HostShell): AsyncGenerator<string, void, void> {
  try {
    for await (const text of shell.stdout.setEncoding('utf8')) yield text as string;
  } catch {
    // The connection was lost. `exited` says so.
  }
}

class OutputFlowControl {
  #left = CHARACTERS_AHEAD;
  #granted = Promise.withResolvers<void>();
  readonly #given: Promise<void>;

  /** `signal` aborts when the terminal is closed. */
  constructor(signal: AbortSignal) {
    this.#given = new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
  }

  /** Waits until `characters` more may be sent. */
  async spend(characters: number): Promise<void> {
    this.#left -= characters;
    while (this.#left <= 0) if (await Promise.race([this.#granted.promise, this.#given.then(() => true)])) return;
  }

  grant(characters: number): void {
    this.#left += characters;
    this.#granted.resolve();
    this.#granted = Promise.withResolvers<void>();
  }
}
