/** A terminal with a shell on a host. A default export, because it is loaded lazily. */
import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal } from '@xterm/xterm';
import { RotateCw } from 'lucide-react';
import { useEffect, useRef, useState } from 'react';
import { themePreference } from '../state/preferences.ts';
import { Button } from '../ui/button.tsx';
import { FailureNote } from '../ui/failure-note.tsx';
import { allowXtermSpanStyles, captureStylesAsSheets } from './allowed-styles.ts';
import { runShell, type ShellState } from './shell-session.ts';
import '@xterm/xterm/css/xterm.css';

const FONT = '"JetBrains Mono Variable", monospace';
const FONT_SIZE_PX = 13;

allowXtermSpanStyles();

export default function HostTerminal({ hostId, onClose }: { hostId: string; onClose: () => void }) {
  const [round, setRound] = useState(0);
  return <Shell key={round} hostId={hostId} onAgain={() => setRound(round + 1)} onClose={onClose} />;
}

/** One shell, from its start to its end. */
function Shell({ hostId, onAgain, onClose }: { hostId: string; onAgain: () => void; onClose: () => void }) {
  const place = useRef<HTMLDivElement>(null);
  const [state, setState] = useState<ShellState>({ kind: 'opening' });
  useEffect(() => {
    const element = place.current;
    if (element === null) return;
    let end = () => {};
    let isOver = false;
    // xterm.js measures the characters only once, so the font must be loaded before.
    void document.fonts.load(`${FONT_SIZE_PX}px ${FONT}`).then(() => {
      if (isOver) return;
      const { terminal, dispose } = openTerminalIn(element);
      const stop = runShell(terminal, { hostId, onState: setState });
      terminal.focus();
      end = () => {
        stop();
        dispose();
      };
    });
    return () => {
      isOver = true;
      end();
    };
  }, [hostId]);
  return (
    <div className="flex h-full min-h-0 flex-col" data-testid="terminal" data-state={state.kind}>
      <div ref={place} className="min-h-0 flex-1 overflow-hidden bg-bg pt-1 pl-2" />
      {state.kind === 'opening' && <p className="px-3 py-2 text-xs text-dim">Logging in…</p>}
      {state.kind === 'ended' && (
        <div className="flex items-center gap-3 border-t border-line px-3 py-2">
          {state.failure === null ? (
            <p className="text-dim">The shell exited{state.exitCode === null ? '' : ` with code ${state.exitCode}`}.</p>
          ) : (
            <FailureNote failure={state.failure} className="flex-1" />
          )}
          <Button needsEngine className="ml-auto" onClick={onAgain} data-testid="terminal-again">
            <RotateCw aria-hidden className="size-4" /> Open a new shell
          </Button>
          <Button onClick={onClose}>Close</Button>
        </div>
      )}
    </div>
  );
}

function openTerminalIn(element: HTMLElement): { terminal: Terminal; dispose: () => void } {
  const terminal = new Terminal({
    fontFamily: FONT,
    fontSize: FONT_SIZE_PX,
    scrollback: 5000,
    cursorBlink: !matchMedia('(prefers-reduced-motion: reduce)').matches,
    minimumContrastRatio: 4.5,
    theme: terminalTheme(element),
    // Links that a host prints are not opened, for security. They can be copied.
    linkHandler: { activate: () => {} },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.attachCustomKeyEventHandler((event) => !isOurs(event, terminal));
  const removeSheets = captureStylesAsSheets(() => terminal.open(element));
  // A hidden terminal has no size, so it keeps the previous one.
  const observer = new ResizeObserver(() => element.clientHeight > 0 && fit.fit());
  observer.observe(element);
  fit.fit();
  const recolour = () => {
    terminal.options.theme = terminalTheme(element);
  };
  const system = matchMedia('(prefers-color-scheme: dark)');
  system.addEventListener('change', recolour);
  const forget = themePreference.store.subscribe(() => requestAnimationFrame(recolour));
  return {
    terminal,
    dispose: () => {
      observer.disconnect();
      system.removeEventListener('change', recolour);
      forget();
      terminal.dispose();
      removeSheets();
    },
  };
}

/** Keys that are not sent to the shell: copy, and the key that moves the focus out of the terminal (WCAG 2.1.2). */
function isOurs(event: KeyboardEvent, terminal: Terminal): boolean {
  if (!event.shiftKey || event.type !== 'keydown') return false;
  if (event.ctrlKey && event.key.toLowerCase() === 'c' && terminal.hasSelection()) {
    event.preventDefault();
    void navigator.clipboard.writeText(terminal.getSelection());
    return true;
  }
  if (event.key !== 'F6') return false;
  event.preventDefault();
  document.querySelector<HTMLElement>('[data-terminal-tabs] [aria-pressed=true]')?.focus();
  return true;
}

const tokens = {
  background: 'bg',
  foreground: 'text',
  cursor: 'accent',
  cursorAccent: 'bg',
  selectionBackground: 'edge',
  scrollbarSliderBackground: 'edge',
  black: 'edge',
  red: 'bad',
  green: 'ok',
  yellow: 'warn',
  blue: 'n1',
  magenta: 'n4',
  cyan: 'n6',
  white: 'dim',
  brightBlack: 'faint',
  brightRed: 'n5',
  brightGreen: 'n3',
  brightYellow: 'n2',
  brightBlue: 'accent',
  brightMagenta: 'n8',
  brightCyan: 'n6',
  brightWhite: 'text',
} as const satisfies Partial<Record<keyof ITheme, string>>;

/** The console's colours in the element's current theme, resolved because xterm.js does not accept CSS custom properties. */
function terminalTheme(element: HTMLElement): ITheme {
  const probe = document.createElement('span');
  element.append(probe);
  const theme = Object.entries(tokens).map(([name, token]) => {
    probe.style.color = `var(--color-${token})`;
    return [name, getComputedStyle(probe).color];
  });
  probe.remove();
  return Object.fromEntries(theme) as ITheme;
}
