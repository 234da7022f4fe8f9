import { LINK_LIFETIME_MINUTES } from '../../electron/shared/browser-session.ts';
import { CopyButton } from '../ui/copy-button.tsx';

/** The whole window of a browser that the server has refused. `command` prints a new address. */
export function NoSession({ command }: { command: string }) {
  return (
    <main className="mx-auto max-w-2xl p-10">
      <h1 className="text-lg font-semibold">This browser needs a new address</h1>
      <p className="mt-2">
        An address of the console works only once, within {LINK_LIFETIME_MINUTES} minutes. To get a new one, keep the
        console running, and run this command in a terminal:
      </p>
      <div className="mt-3 flex items-center gap-2 rounded-md bg-panel p-3">
        <code className="min-w-0 flex-1 font-mono text-xs wrap-anywhere">{command}</code>
        <CopyButton text={command} label="Copy the command" />
      </div>
    </main>
  );
}
