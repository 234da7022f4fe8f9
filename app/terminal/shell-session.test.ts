import type { Terminal } from '@xterm/xterm';
import { expect, it, onTestFinished } from 'vitest';
import { engineConnectionStore, type EngineClient } from '../state/connection.ts';
import { runShell } from './shell-session.ts';

it('the terminal sends a long paste in chunks without splitting a character', async () => {
  const pasted = `x${'🙂'.repeat(20_000)}`;
  const sent: string[] = [];
  await new Promise<void>((resolve) => {
    const terminals = {
      open: async function* () {
        yield { kind: 'opened', terminalId: 't-1', login: 'ops@db1' };
        await new Promise(() => {});
      },
      resize: async () => {},
      write: async ({ text }: { text: string }) => {
        sent.push(text);
        if (sent.join('').length >= pasted.length) resolve();
      },
    };
    engineConnectionStore.set({ ...engineConnectionStore.get(), client: { terminals } as unknown as EngineClient });
    const terminal = {
      cols: 80,
      rows: 24,
      onData: (type: (text: string) => void) => queueMicrotask(() => type(pasted)),
      onResize: () => {},
    };
    onTestFinished(runShell(terminal as unknown as Terminal, { hostId: 'h-1', onState: () => {} }));
  });
  expect(sent.length).toBeGreaterThan(1);
  expect(sent.every((text) => text.isWellFormed())).toBe(true);
  expect(sent.join('')).toBe(pasted);
});
