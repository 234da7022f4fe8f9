/** Asks for a client, a rate and a duration, and previews the limit. */
import { useQuery } from '@tanstack/react-query';
import { clientSelectorsOf, sumCounts } from '../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  clientSelectorSchema,
  clientLimitRateSchema,
  MAX_CLIENT_LIMIT_RATE,
  MAX_CLIENT_LIMIT_TTL_MS,
  MAX_CLIENT_SELECTOR_LENGTH,
  MIN_CLIENT_LIMIT_TTL_MS,
} from '../../cluster-node/shared/contract/clients/client-limits.ts';
import { parseDurationInput } from '../../electron/contract/basics/quantities.ts';
import { useCluster } from '../live/fleet.ts';
import { engineCalls } from '../state/calls.ts';
import { TextField } from '../ui/field.tsx';
import { RefusalsAndWarnings } from '../ui/objections.tsx';
import { useForm } from '../ui/use-form.ts';
import { formatCount } from '../words/format.ts';
import { RequestDialog } from './request-dialog.tsx';
import type { DialogRequest } from './requests.ts';

const REFRESH_MS = 3000;

/** The report lists only the busiest clients, so the rate of any other is unknown. */
function usePresentRate(clusterId: string, selector: string): number | null {
  const { data, error } = useQuery(
    engineCalls.clients.traffic.queryOptions({ input: { clusterId }, refetchInterval: REFRESH_MS }),
  );
  const matching = data?.clients.filter((one) => clientSelectorsOf(one).includes(selector.trim())) ?? [];
  if (data === undefined || error !== null || matching.length === 0) return null;
  const requests = matching.reduce((sum, one) => sum + sumCounts(one.calls), 0);
  return (requests * 1000) / Math.max(1000, data.toUnixMs - data.fromUnixMs);
}

const describeRate = (rate: number | null) =>
  rate === null ? 'unknown' : `${rate < 1 ? 'under 1' : formatCount(rate)} per second`;

/** `request` has the values that the form starts with. The default rate is half of the client's, if that is known. */
export function ClientLimitDialog({
  request,
  onClose,
}: {
  onClose: () => void;
  request: Extract<DialogRequest, { kind: 'clientLimit' }>;
}) {
  const { kind, clusterId } = request;
  const clusterName = useCluster(clusterId)?.name ?? 'cluster';
  const initial = { client: request.client, rate: request.rate?.toString(), ttl: '60m' };
  const form = useForm(initial, (values, reject) => {
    const client = clientSelectorSchema.safeParse(values.client).data;
    const rate = !values.rate ? undefined : clientLimitRateSchema.safeParse(Number(values.rate)).data;
    const durationMs = parseDurationInput(values.ttl, {
      min: MIN_CLIENT_LIMIT_TTL_MS,
      max: MAX_CLIENT_LIMIT_TTL_MS,
      step: 1,
    });
    if (values.client.length > MAX_CLIENT_SELECTOR_LENGTH)
      reject('client', `Enter at most ${MAX_CLIENT_SELECTOR_LENGTH} characters.`);
    if (rate === undefined && values.rate !== undefined)
      reject('rate', `Enter a whole number from 0 to ${MAX_CLIENT_LIMIT_RATE}.`);
    if (typeof durationMs !== 'number') return reject('ttl', durationMs.message);
    return client === undefined || rate === undefined ? null : { kind, clusterId, client, rate, durationMs };
  });
  const present = usePresentRate(clusterId, form.values.client);
  if (form.values.rate === undefined && present !== null)
    form.set({ rate: String(Math.max(1, Math.round(present / 2))) });
  return (
    <RequestDialog
      onClose={onClose}
      cluster={{ clusterId, clusterName }}
      title="Limit a client"
      verb="Limit the client"
      testId="limit-run"
      request={form.order}
      preview={{
        follows: 'typing',
        render: (preview) => <RefusalsAndWarnings {...preview} />,
        terms: ({ words }) => ({ verb: words.run }),
      }}
    >
      <div className="grid grid-cols-2 gap-3">
        <TextField
          label="Client"
          className="col-span-full"
          hint="A user, a certificate's common name, an IP address, or “NAME at ADDRESS”."
          {...form.field('client')}
        />
        <TextField
          label="Requests per second"
          inputMode="numeric"
          hint={`Last minute: ${describeRate(present)}. All nodes count together; 0 blocks the client.`}
          {...form.field('rate')}
        />
        <TextField label="Expires after" hint="For example 15m or 2h." {...form.field('ttl')} />
      </div>
    </RequestDialog>
  );
}
