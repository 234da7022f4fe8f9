/** What a person sees after a command: its output at a terminal, as the console's terminal emulator draws it. */
import { createRequire } from 'node:module';
import { synodAtTerminal } from './at-terminal.ts';

interface Terminal {
  write(text: string, done: () => void): void;
  dispose(): void;
  readonly buffer: {
    readonly active: {
      readonly baseY: number;
      readonly cursorY: number;
      getLine(at: number): { readonly isWrapped: boolean; translateToString(trims: boolean): string } | undefined;
    };
  };
}

// An import would bring the types of the DOM into all of Node's code.
const xterm = createRequire(import.meta.url)('@xterm/xterm') as {
  Terminal: new (size: { cols: number; rows: number }) => Terminal;
};

interface Screen {
  readonly code: number;
  /** The rows that the command has left. A line that is longer than the terminal is wide takes several. */
  readonly rows: readonly string[];
  /** The same, with such a line in one piece, as it is copied. */
  readonly lines: readonly string[];
  /** All that the command wrote, including the progress that it has erased. */
  readonly written: string;
}

/** `answers`: what is typed at each question. `COLUMNS` in `env` is the terminal's width. */
export async function screenAfter(
  args: readonly string[],
  env: NodeJS.ProcessEnv & { COLUMNS: string },
  answers: Readonly<Record<string, string>> = {},
): Promise<Screen> {
  const command = synodAtTerminal(args, env);
  for (const [question, typed] of Object.entries(answers)) await command.answer(question, `${typed}\r`);
  const { code, shown } = await command.ended;
  // Leaves out what the terminal's shell prints before and after the command.
  const written = shown.slice(shown.indexOf('\n') + 1, shown.lastIndexOf('\r\nended '));
  const terminal = new xterm.Terminal({ cols: Number(env.COLUMNS), rows: 50 });
  await new Promise<void>((resolve) => terminal.write(written, resolve));
  const { active } = terminal.buffer;
  const drawn = Array.from({ length: active.baseY + active.cursorY }, (_, at) => active.getLine(at));
  const rows = drawn.map((row) => row?.translateToString(true) ?? '');
  const text = rows.map((row, at) => (at === 0 || drawn[at]?.isWrapped ? row : `\n${row}`)).join('');
  terminal.dispose();
  return { code, rows, lines: text.split('\n'), written };
}
