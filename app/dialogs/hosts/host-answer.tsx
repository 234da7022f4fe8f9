/** What the operator must do before a host can be used: confirm its key, log in, or mend what failed. */
import { useMutation } from '@tanstack/react-query';
import { Fingerprint, KeyRound } from 'lucide-react';
import { useState } from 'react';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { engineCalls } from '../../state/calls.ts';
import { isAllowed } from '../../state/person.ts';
import { Button } from '../../ui/button.tsx';
import { HostReachability } from '../../ui/condition.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { Form } from '../../ui/form.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import { loginProblemOf } from '../../words/login-problem.ts';

export function HostLoginPrompt({ host }: { host: HostView }) {
  const [secret, setSecret] = useState('');
  const trust = useMutation(engineCalls.hosts.trustKey.mutationOptions());
  const logIn = useMutation(engineCalls.hosts.provideSecret.mutationOptions({ onSuccess: () => setSecret('') }));
  const { state, offeredKey, failure: why } = host.reachability;

  const { hostId } = host;
  const takesSecret = state === 'authFailed' && loginProblemOf(why).takesSecret && isAllowed('hosts.provideSecret');
  return (
    <>
      <FailureNote failure={logIn.error ?? trust.error} />
      {state === 'hostKeyUnknown' && offeredKey !== null && (
        <section
          aria-label={`Confirm the host key of ${host.name}`}
          className="rounded-lg border border-warn/50 bg-warnwash p-3.5"
        >
          <h3 className="flex items-center gap-2 font-semibold">
            <Fingerprint aria-hidden className="size-4 text-warn" /> Confirm the key of{' '}
            {offeredKey.jumpHost === undefined ? host.name : `the jump host ${offeredKey.jumpHost}`}
          </h3>
          <p className="mt-1 text-dim">
            This host key is not known yet. Run this command on the host and compare the fingerprints:{' '}
            <code className="block font-mono text-xs">ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub</code>
          </p>
          <p className="my-2.5 rounded-md bg-bg px-3 py-2 font-mono text-xs break-all" data-testid="fingerprint">
            {offeredKey.keyType} {offeredKey.fingerprint}
          </p>
          <Button
            needs="hosts.trustKey"
            variant="primary"
            disabled={trust.isPending}
            onClick={() => trust.mutate({ hostId, fingerprint: offeredKey.fingerprint })}
          >
            The keys match: trust this key
          </Button>
          <RoleNote what="Trusting a key" needs="hosts.trustKey" />
        </section>
      )}
      {['hostKeyChanged', 'unreachable', 'authFailed'].includes(state) && !takesSecret && <FailureNote failure={why} />}
      {takesSecret && (
        <Form
          isBusy={logIn.isPending}
          aria-label={`Log in to ${host.name}`}
          className="rounded-lg border border-warn/50 bg-warnwash p-3.5"
          onSubmit={() => {
            logIn.mutate({ hostId, secret });
          }}
        >
          <h3 className="flex items-center gap-2 font-semibold">
            <KeyRound aria-hidden className="size-4 text-warn" />
            {why?.kind === 'passphraseNeeded' ? why.message : `The host refused the login as ${host.user}`}
          </h3>
          <p className="mt-1 mb-2.5 text-dim">The password or passphrase is kept only in memory, until Synod exits.</p>
          <div className="flex items-end gap-2">
            <TextField
              label="Password or passphrase"
              type="password"
              value={secret}
              onChange={(event) => setSecret(event.target.value)}
              className="flex-1"
            />
            <Button
              needsEngine
              variant="primary"
              type="submit"
              disabled={logIn.isPending}
              obstacle={secret === '' && 'Enter the password or passphrase.'}
            >
              Log in
            </Button>
          </div>
        </Form>
      )}
    </>
  );
}

/** A host that was just added, with what it still needs from the operator. */
export function AddedHostStatus({ host }: { host: HostView }) {
  const { state, failure } = host.reachability;
  return (
    <div className="grid gap-2" data-testid="new-host">
      <p className="flex items-baseline gap-3">
        <b className="font-semibold">{host.name}</b>
        <span className="min-w-0 flex-1 text-xs text-dim [overflow-wrap:anywhere]">
          <span className="font-mono">
            {host.user}@{host.address}:{host.port}
          </span>
          {host.facts && ` · ${host.facts.os}`}
        </span>
        <HostReachability state={state} failure={failure} />
      </p>
      <HostLoginPrompt host={host} />
    </div>
  );
}
