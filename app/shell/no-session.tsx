import { useState } from 'react';
import { PERSONAL_LINK_HOURS } from '../../electron/contract/state/people.ts';
import { LINK_LIFETIME_MINUTES } from '../../electron/shared/browser-session.ts';
import { type SignInObstacle, signInWithLink, signInWithSso } from '../state/session.ts';
import { Button } from '../ui/button.tsx';
import { CopyButton } from '../ui/copy-button.tsx';

/** The whole window of a browser that is not signed in. */
export function NoSession({ obstacle: first }: { obstacle: SignInObstacle }) {
  const [obstacle, setObstacle] = useState(first);
  const [isBusy, setBusy] = useState(false);
  const attempt = async (signIn: () => Promise<SignInObstacle | null>) => {
    setBusy(true);
    const next = await signIn();
    if (next !== null) setObstacle(next);
    setBusy(false);
  };
  // If the server is away, the same ways to sign in remain.
  const offered = obstacle.reason === 'serverAway' ? first : obstacle;
  const command = 'command' in offered ? offered.command : null;
  const problem = describeObstacle(obstacle);
  return (
    <main className="mx-auto flex max-w-2xl flex-col items-start gap-3 p-10">
      <h1 className="text-lg font-semibold">
        {command === null ? 'Sign in to Synod' : 'This browser needs a new address'}
      </h1>
      {problem !== null && <p role="alert">{problem}</p>}
      {offered.reason === 'linkNotUsed' && (
        <>
          <p>This personal link signs in one browser.</p>
          <Button variant="primary" disabled={isBusy} onClick={() => void attempt(() => signInWithLink(offered.token))}>
            Sign in this browser
          </Button>
        </>
      )}
      {'hasSso' in offered && offered.hasSso && (
        <Button variant="primary" disabled={isBusy} onClick={() => void attempt(signInWithSso)}>
          Sign in with single sign-on
        </Button>
      )}
      {command !== null && <OwnerCommand command={command} />}
      {'hasSso' in offered && (
        <p className="text-dim">
          If a team shares this console, an admin can give you a personal link. It signs in one browser, within{' '}
          {PERSONAL_LINK_HOURS} hours.
        </p>
      )}
    </main>
  );
}

function OwnerCommand({ command }: { command: string }) {
  return (
    <>
      <p>
        An address of the console works only once, within {LINK_LIFETIME_MINUTES} minutes. To get a new one, keep the
        console running, and run this command in a terminal:
      </p>
      <div className="flex items-center gap-2 self-stretch rounded-md bg-panel p-3">
        <code className="min-w-0 flex-1 font-mono text-xs wrap-anywhere">{command}</code>
        <CopyButton text={command} label="Copy the command" />
      </div>
    </>
  );
}

function describeObstacle(obstacle: SignInObstacle): string | null {
  switch (obstacle.reason) {
    case 'noSession':
    case 'linkNotUsed':
      return null;
    case 'badLink':
      return 'This link has been used, or has expired.';
    case 'tooManyFailures':
      return 'Too many sign-ins from your address have failed. Wait a minute, or use a new personal link.';
    case 'providerDown':
      return 'The console cannot reach the sign-in provider. Personal links still work.';
    case 'ssoFailed':
      return "The provider has not signed you in. Try again. If that fails too, the console's log has the reason.";
    case 'noRole':
      return `${obstacle.name} has no role in this console. Ask an admin to add this name.`;
    case 'serverAway':
      return 'The console does not respond. Try again.';
    case 'wrongAddress':
      return `The console does not accept sign-ins at this address. Start synod serve with --url ${location.origin}`;
  }
}
