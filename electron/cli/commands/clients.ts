/** Who sends requests to a cluster, with which result, and for which keys. */

import {
  clientSelectorSchema,
  describeClientLimitEffect,
  MAX_CLIENT_LIMIT_RATE,
  MAX_CLIENT_LIMIT_TTL_MS,
  MIN_CLIENT_LIMIT_TTL_MS,
} from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import { activeClientLimitsIn } from '../../../cluster-node/shared/contract/clients/serving.ts';
import { MAX_LISTED_TRAFFIC_ROWS } from '../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatDuration, formatList, roundDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { ClientTrafficReport } from '../../contract/monitoring/clients.ts';
import {
  type ClientReportTable,
  topTrafficRows,
  topPrefixSizes,
  trafficRankingNames,
  prefixSizesTable,
  trafficTables,
} from '../../shared/client-tables.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { defineCommand } from '../parsing/command.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { CommandFailure, UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { findNode } from '../parsing/find.ts';
import { previewChange } from '../../contract/change-kinds.ts';
import { type OutputLines, joinParagraphs } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import {
  clusterOption,
  durationParser,
  parseOrThrow,
  periodFromOptions,
  integerParser,
  auditReasonOption,
  yesOption,
} from '../parsing/options.ts';
import { formatGrid } from '../printing/table.ts';
import { formatInstant } from '../printing/times.ts';

export const clientsCommand = defineCommand('clients', {
  about: "show each client's requests, resource usage and errors, and the key prefixes in use",
  options: {
    ...clusterOption,
    '--node <node>': 'count only requests to this node',
    '--from <time>': 'start of the period, as a relative time (15m) or an absolute time (default: one minute ago)',
    '--to <time>': 'end of the period (default: now)',
    '--by <metric>': { about: 'metric to sort by', choices: trafficRankingNames, default: 'calls' },
    '--count <n>': {
      about: 'maximum number of rows in each table',
      parse: integerParser(1, MAX_LISTED_TRAFFIC_ROWS),
      default: 10,
    },
  },
  prepare({ from, to }) {
    if (from === undefined && to !== undefined) throw new UsageError('--to needs --from');
    return from === undefined ? undefined : periodFromOptions({ from, to: to ?? 'now' });
  },
  async run(given, client, period) {
    const cluster = await awaitObservedCluster(client, given.cluster);
    const { clusterId } = cluster;
    const nodeId = given.node === undefined ? undefined : findNode(cluster, given.node).nodeId;
    const traffic = topTrafficRows(await client.clients.traffic({ clusterId, nodeId, period }), given);
    if (traffic.countedBy.length === 0) throw nothingKnown(traffic, period === undefined);
    // Prefix sizes are available only for the present, not for a past period.
    const scanned = period === undefined ? await client.clients.sizes({ clusterId, nodeId }) : null;
    const sizes = scanned?.sizes ? topPrefixSizes(scanned.sizes, given.count) : null;
    const notKnown = [...new Set([...traffic.notKnown, ...(scanned?.notKnown ?? [])])];
    const limits = activeClientLimitsIn(cluster.nodes.map(({ sample }) => sample?.serving));
    printResult(given, { ...traffic, sizes, limits, notKnown }, () =>
      joinParagraphs([
        [
          heading(traffic, period === undefined),
          ...limits.map(describeClientLimitEffect),
          ...notKnown.map((text) => `note: ${text}`),
        ],
        ...[...Object.values(trafficTables(traffic, timeOfDay)), prefixSizesTable(sizes ?? [])].flatMap(section),
      ]),
    );
  },
});

export const clientLimitCommand = defineCommand('clients limit <client>', {
  about: "temporarily limit a client's request rate, or block the client",
  args: { client: 'client to limit: a user, a certificate name, an address, or "NAME at ADDRESS"' },
  options: {
    ...clusterOption,
    '--rate <n>': {
      about: 'maximum requests per second across all nodes; 0 blocks the client and cancels its watches',
      parse: integerParser(0, MAX_CLIENT_LIMIT_RATE),
    },
    '--ttl <duration>': {
      about: 'time until the limit expires, such as 15m',
      parse: durationParser({ min: MIN_CLIENT_LIMIT_TTL_MS, max: MAX_CLIENT_LIMIT_TTL_MS }),
    },
    '--off': { about: 'remove the limit', conflicts: ['rate', 'ttl'] },
    ...auditReasonOption,
    ...yesOption,
  },
  prepare(given) {
    // The parser also accepts the options of the parent command, "clients", so reject those that do not apply.
    const foreign = ['node', 'from', 'to'].find((name) => name in given);
    if (foreign)
      throw new UsageError(
        `--${foreign} cannot be used with a limit, which applies to all nodes and starts immediately`,
      );
    const { rate, ttl: durationMs, off } = given;
    if (given.client.trim() === '')
      throw new UsageError('the client name is empty. To list the clients: synod clients');
    const client = parseOrThrow(clientSelectorSchema, given.client.trim(), 'client');
    if (off) return { kind: 'clientUnlimit', client } as const;
    if (rate === undefined || durationMs === undefined) throw new UsageError('specify --rate and --ttl, or --off');
    return { kind: 'clientLimit', client, rate, durationMs } as const;
  },
  async run(given, client, order) {
    const { clusterId } = await awaitObservedCluster(client, given.cluster);
    const request = { ...order, clusterId };
    const preview = await previewChange(client, request);
    await makeAndPrintChange(given, client, {
      request,
      preview,
      what: given.off ? undefined : `${preview.words.title}.`,
    });
  },
});

const timeOfDay = (unixMs: number) => formatInstant(unixMs, new Date(unixMs).toTimeString().slice(0, 8));

function heading({ fromUnixMs, toUnixMs, countedBy, clients }: ClientTrafficReport, isLive: boolean): OutputLines {
  const when = isLive
    ? `in the last ${formatDuration(roundDuration(toUnixMs - fromUnixMs))}`
    : `from ${formatZonedTime(fromUnixMs)} to ${formatZonedTime(toUnixMs)}`;
  if (clients.length === 0) return `No requests to ${formatList(countedBy, 'or')} ${when}.`;
  const rule =
    'The flight records keep the top three entries of each list for every five-second interval. Resources held by clients are shown as peak values.';
  return [`Requests to ${formatList(countedBy)} ${when}.`, isLive ? [] : rule];
}

function section({ title, headers, rows }: ClientReportTable): OutputLines[] {
  return rows.length === 0 ? [] : [[title, formatGrid(headers, rows)]];
}

function nothingKnown({ notKnown, fromUnixMs, toUnixMs }: ClientTrafficReport, isLive: boolean): CommandFailure {
  const when = isLive ? '' : ` from ${formatZonedTime(fromUnixMs)} to ${formatZonedTime(toUnixMs)}`;
  const message = [`No node could report which clients sent it requests${when}.`, ...notKnown].join(' ');
  const nextStep = isLive
    ? 'To read the requests to stopped nodes from their flight records, add --from 15m.'
    : 'Choose a later period, or omit --from to see the last minute.';
  return new CommandFailure({ kind: 'failed', message, nextStep });
}
