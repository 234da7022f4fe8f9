/** Who sends requests to a cluster, with which result, and for which keys. */
import { LISTED_ROWS } from '../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatDuration, listed, roughly } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type ClientTable,
  firstOf,
  firstSizes,
  rankingNames,
  sizesTable,
  trafficTables,
} from '../../contract/client-tables.ts';
import type { TrafficReport } from '../../contract/clients.ts';
import { formatTime } from '../../contract/times.ts';
import { command } from '../command.ts';
import { CommandFailure, printResult, UsageError } from '../context.ts';
import { findNode } from '../find.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { clusterOption, periodOf, wholeNumber } from '../options.ts';
import { grid } from '../table.ts';

export const clientsCommand = command('clients', {
  about: 'show clients, errors, slow and large requests, and prefixes',
  options: {
    ...clusterOption,
    '--node <node>': 'only requests to this node',
    '--from <time>': 'start: how long ago (15m), or a time (default: the last minute)',
    '--to <time>': 'end (default: now)',
    '--by <figure>': { about: 'sort by this', choices: rankingNames, default: 'calls' },
    '--count <n>': { about: 'rows of each list', parse: wholeNumber(1, LISTED_ROWS), default: 10 },
  },
  prepare({ from, to }) {
    if (from === undefined && to !== undefined) throw new UsageError('--to needs --from');
    return from === undefined ? undefined : periodOf({ from, to: to ?? 'now' });
  },
  async run(given, client, period) {
    const cluster = await observedCluster(client, given.cluster);
    const { clusterId } = cluster;
    const nodeId = given.node === undefined ? undefined : findNode(cluster, given.node).nodeId;
    const traffic = firstOf(await client.clients.traffic({ clusterId, nodeId, period }), given);
    if (traffic.countedBy.length === 0) throw nothingKnown(traffic, period === undefined);
    // Sizes are known only for now.
    const scanned = period === undefined ? await client.clients.sizes({ clusterId, nodeId }) : null;
    const sizes = scanned?.sizes ? firstSizes(scanned.sizes, given.count) : null;
    const notKnown = [...new Set([...traffic.notKnown, ...(scanned?.notKnown ?? [])])];
    printResult(given, { ...traffic, sizes, notKnown }, () =>
      paragraphs([
        [heading(traffic, period === undefined), ...notKnown.map((text) => `note: ${text}`)],
        ...[...Object.values(trafficTables(traffic, timeOfDay)), sizesTable(sizes ?? [])].flatMap(section),
      ]),
    );
  },
});

const timeOfDay = (unixMs: number) => new Date(unixMs).toTimeString().slice(0, 8);

function heading({ fromUnixMs, toUnixMs, countedBy, clients }: TrafficReport, isLive: boolean): Lines {
  const when = isLive
    ? `in the last ${formatDuration(roughly(toUnixMs - fromUnixMs))}`
    : `from ${formatTime(fromUnixMs)} to ${formatTime(toUnixMs)}`;
  if (clients.length === 0) return `No requests to ${listed(countedBy, 'or')} ${when}.`;
  const rule = 'The flight records keep the first three of each list for every five seconds.';
  return [`Requests to ${listed(countedBy)} ${when}.`, isLive ? [] : rule];
}

function section({ title, headers, rows }: ClientTable): Lines[] {
  return rows.length === 0 ? [] : [[title, grid(headers, rows)]];
}

function nothingKnown({ notKnown }: TrafficReport, isLive: boolean): CommandFailure {
  const message = ['No node could tell who sent it requests.', ...notKnown].join(' ');
  const nextStep = isLive
    ? 'The flight records have the requests to nodes that are stopped: add --from 15m.'
    : 'Choose a later period, or leave out --from for the last minute.';
  return new CommandFailure({ kind: 'failed', message, nextStep });
}
