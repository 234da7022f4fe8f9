import { afterEach, expect, it, vi } from 'vitest';

/** A process whose engine has guests, so that an end is recorded instead of carried out. */
const detachIfEngineShared = vi.hoisted(() => vi.fn((_exitCode: number) => true));
vi.mock('./launcher.ts', () => ({ detachIfEngineShared }));

afterEach(() => void vi.useRealTimers().restoreAllMocks().resetAllMocks().resetModules());

async function interruptible() {
  vi.useFakeTimers();
  const listeners = new Map<string | symbol, () => void>();
  const { onFirstInterrupt, handleLauncherCtrlC, exitAsInterrupted } = await import('./signals.ts');
  vi.spyOn(process, 'on').mockImplementation((signal, listener: () => void) => {
    listeners.set(signal, listener);
    return process;
  });
  const handle = vi.fn();
  const stopListening = onFirstInterrupt(handle);
  return {
    send: (signal: string) => listeners.get(signal)?.(),
    handleLauncherCtrlC,
    exitAsInterrupted,
    handle,
    stopListening,
  };
}

it('one Ctrl-C counts once even if the launcher process forwards the same signal late, and a second Ctrl-C exits the CLI', async () => {
  const { send, handleLauncherCtrlC, handle, stopListening } = await interruptible();
  send('SIGINT');
  stopListening();
  send('SIGINT');
  vi.runAllTimers();
  handleLauncherCtrlC();
  expect([handle.mock.calls, detachIfEngineShared.mock.calls]).toEqual([[['SIGINT']], []]);
  send('SIGINT');
  expect(detachIfEngineShared.mock.calls).toEqual([[130]]);
});

it.each([
  ['SIGTERM', 143],
  ['SIGHUP', 129],
])("a repeated %s starts only one clean shutdown, which exits with that signal's code", async (signal, exitCode) => {
  const { send, handle, exitAsInterrupted } = await interruptible();
  for (const one of [signal, 'SIGTERM', 'SIGHUP']) {
    send(one);
    vi.runAllTimers();
  }
  expect([handle.mock.calls, detachIfEngineShared.mock.calls]).toEqual([[[signal]], []]);
  exitAsInterrupted();
  expect(detachIfEngineShared.mock.calls).toEqual([[exitCode]]);
});

it('on SIGTERM, the CLI exits at once if it has no running work to stop', async () => {
  const { send, stopListening } = await interruptible();
  stopListening();
  send('SIGTERM');
  expect(detachIfEngineShared.mock.calls).toEqual([[143]]);
});
