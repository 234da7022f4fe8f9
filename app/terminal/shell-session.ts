/** Connects a terminal with a shell on a host: output one way, typed text the other. */
import type { Terminal } from '@xterm/xterm';
import type { Failure } from '../../electron/contract/model/model.ts';
import { failureOf } from '../state/failure.ts';
import { type EngineClient, engineClient } from '../state/connection.ts';

export type ShellState =
  | { readonly kind: 'opening' }
  | { readonly kind: 'open'; readonly login: string }
  | { readonly kind: 'ended'; readonly exitCode: number | null; readonly failure: Failure | null };

/** After this many characters were displayed, the engine is told to send more. Its send window is many times larger. */
const REPORTED_CHARACTERS = 16 * 1024;

/** Opens a shell and runs it until it ends or the returned function is called. It never reopens by itself. */
export function runShell(
  terminal: Terminal,
  { hostId, onState }: { readonly hostId: string; readonly onState: (state: ShellState) => void },
): () => void {
  const stop = new AbortController();
  const tell = (state: ShellState) => stop.signal.aborted || onState(state);
  const run = async () => {
    const client = engineClient();
    const size = { columns: terminal.cols, rows: terminal.rows };
    let session: ShellSession | null = null;
    try {
      for await (const event of await client.terminals.open({ hostId, ...size }, { signal: stop.signal })) {
        if (event.kind === 'output') session?.print(event.text);
        else if (event.kind === 'ended') return tell(event);
        else {
          session = new ShellSession(terminal, client, event.terminalId);
          tell({ kind: 'open', login: event.login });
        }
      }
      tell({ kind: 'ended', exitCode: null, failure: null });
    } finally {
      session?.close();
    }
  };
  run().catch((error: unknown) => tell({ kind: 'ended', exitCode: null, failure: failureOf(error) }));
  return () => stop.abort();
}

class ShellSession {
  readonly #terminal: Terminal;
  readonly #client: EngineClient;
  readonly #terminalId: string;
  readonly #listeners: readonly { dispose: () => void }[];
  #typed = '';
  #isSending = false;
  #unreportedCharacters = 0;

  constructor(terminal: Terminal, client: EngineClient, terminalId: string) {
    this.#terminal = terminal;
    this.#client = client;
    this.#terminalId = terminalId;
    this.#listeners = [
      terminal.onData((text) => this.#type(text)),
      terminal.onResize(({ cols, rows }) => void this.#resize(cols, rows)),
    ];
    // The terminal may have been resized since the shell was requested.
    void this.#resize(terminal.cols, terminal.rows);
  }

  print(text: string): void {
    this.#terminal.write(text, () => {
      this.#unreportedCharacters += text.length;
      if (this.#unreportedCharacters < REPORTED_CHARACTERS) return;
      const characters = this.#unreportedCharacters;
      this.#unreportedCharacters = 0;
      this.#client.terminals.acknowledge({ terminalId: this.#terminalId, characters }).catch(ended);
    });
  }

  /** Sends one call at a time, so that typed text arrives in order. */
  #type(text: string): void {
    this.#typed += text;
    if (!this.#isSending) void this.#send().catch(ended);
  }

  async #send(): Promise<void> {
    this.#isSending = true;
    try {
      while (this.#typed !== '') {
        // Never cut a character that takes two UTF-16 units: a half would be lost.
        const isCutInTwo = (this.#typed.codePointAt(REPORTED_CHARACTERS - 1) ?? 0) > 0xffff;
        const text = this.#typed.slice(0, isCutInTwo ? REPORTED_CHARACTERS - 1 : REPORTED_CHARACTERS);
        this.#typed = this.#typed.slice(text.length);
        await this.#client.terminals.write({ terminalId: this.#terminalId, text });
      }
    } finally {
      this.#isSending = false;
    }
  }

  #resize(columns: number, rows: number): Promise<void> {
    return this.#client.terminals.resize({ terminalId: this.#terminalId, columns, rows }).catch(ended);
  }

  close(): void {
    for (const listener of this.#listeners) listener.dispose();
  }
}

/** Ignores errors of calls to a shell that has ended. The output stream reports the end. */
function ended(): void {}
