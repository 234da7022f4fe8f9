/** `lease revoke --by`: revokes all leases of one client. */
import { runRevocation } from '../../contract/client-leases.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again } from '../again.ts';
import { agreeToPreview, type Consent } from '../consent.ts';
import { CommandFailure, Interrupted, printResult } from '../context.ts';
import { keepTelling } from '../follow.ts';
import { onFirstInterrupt } from '../signals.ts';
import { answered } from './data.ts';

export async function revokeBy(
  given: Consent,
  client: EngineClient,
  { clusterId, by, why }: { clusterId: string; by: string; why: string | null },
): Promise<void> {
  const preview = await answered(client, clusterId, () => client.leases.previewRevokeBy({ clusterId, by }));
  const { plan, grantors, keys, warnings } = preview;
  if (plan.total === 0)
    throw new CommandFailure({
      kind: 'notFound',
      message: [
        `No lease granted by "${by}" was found. Its leases may have expired or been revoked. Nothing was changed.`,
        ...warnings,
      ].join(' '),
      nextStep:
        'If you expected leases, check the user, certificate name or address. To see who granted each lease: synod lease list',
    });
  await agreeToPreview(given, preview, { more: keys.map((key) => `     deletes: ${key}`) });
  const state = { lines: [] as string[], isStopped: false };
  const stopListening = onFirstInterrupt(() => (state.isStopped = true));
  const stopTelling = keepTelling(() => state.lines);
  const { isComplete, outcome, revoked, isLowerBound, remaining } = await runRevocation(
    (step) => answered(client, clusterId, () => client.leases.revokeBy(step)),
    { clusterId, plan, why },
    (progress) => {
      state.lines = [`  ${progress.outcome}`];
      return !state.isStopped;
    },
  ).finally(() => {
    stopListening();
    stopTelling();
  });
  if (!isComplete)
    throw new Interrupted({ kind: 'interrupted', message: outcome, nextStep: `To continue: ${again({})}` });
  printResult(given, { revoked, isLowerBound, remaining, grantors }, () => outcome);
}
