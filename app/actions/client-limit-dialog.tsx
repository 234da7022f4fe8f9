/** Asks for a client, a rate and a duration, and previews the limit. */
import {
  clientSelectorSchema,
  limitRateSchema,
  MAX_LIMIT_RATE,
  MAX_LIMIT_TTL_MS,
  MAX_SELECTOR_LENGTH,
  MIN_LIMIT_TTL_MS,
} from '../../cluster-node/shared/contract/clients/client-limits.ts';
import type { Action } from '../../electron/contract/actions.ts';
import { readDuration } from '../../electron/contract/quantities.ts';
import { useCluster } from '../live/fleet.ts';
import { calls } from '../state/calls.ts';
import { TextField, useField } from '../ui/field.tsx';
import { hintsFor } from '../ui/hints.tsx';
import { Sentences } from '../ui/sentences.tsx';
import { ChangeDialog } from './change-dialog.tsx';

/** `action` has the values that the form starts with. */
export function ClientLimitDialog({
  action,
  onClose,
}: {
  onClose: () => void;
  action: Extract<Action, { kind: 'clientLimit' }>;
}) {
  const { clusterId } = action;
  const clusterName = useCluster(clusterId)?.name ?? 'cluster';
  const clientField = useField(action.client);
  const rateField = useField(String(action.rate));
  const ttlField = useField(`${action.durationMs / 60_000}m`);
  const client = clientSelectorSchema.safeParse(clientField.value.trim()).data;
  const rate = rateField.value.trim() === '' ? undefined : limitRateSchema.safeParse(Number(rateField.value)).data;
  const durationMs = readDuration(ttlField.value, { min: MIN_LIMIT_TTL_MS, max: MAX_LIMIT_TTL_MS, step: 1 });
  const isValid = client !== undefined && rate !== undefined && typeof durationMs === 'number';
  return (
    <ChangeDialog
      onClose={onClose}
      cluster={{ clusterId, clusterName }}
      title="Limit a client"
      verb="Limit the client"
      testId="limit-run"
      asksWhy
      order={isValid ? { ...action, client, rate, durationMs } : null}
      preview={{
        ask: calls.actions.preview.call,
        follows: 'typing',
        render: ({ refusals, remedies, warnings }) => (
          <>
            <Sentences items={refusals} hints={hintsFor(remedies)} tone="refusal" />
            <Sentences items={warnings} tone="warning" />
          </>
        ),
        terms: ({ words }) => ({ verb: words.run }),
      }}
      run={(order, { shown, why }) => calls.actions.run.call({ ...order, why, consent: shown.consent })}
    >
      <div className="grid grid-cols-2 gap-3">
        <TextField
          label="Client"
          className="col-span-full"
          hint="A user, a certificate's common name, an IP address, or “NAME at ADDRESS”."
          problem={
            clientField.value.trim().length > MAX_SELECTOR_LENGTH
              ? `Enter at most ${MAX_SELECTOR_LENGTH} characters.`
              : null
          }
          {...clientField}
        />
        <TextField
          label="Requests per second"
          inputMode="numeric"
          hint="The limit applies to the total across all nodes. 0 blocks the client."
          problem={rate === undefined ? `Enter a whole number from 0 to ${MAX_LIMIT_RATE}.` : null}
          {...rateField}
        />
        <TextField
          label="Expires after"
          hint="For example 15m or 2h."
          problem={typeof durationMs === 'number' ? null : durationMs.message}
          {...ttlField}
        />
      </div>
    </ChangeDialog>
  );
}
