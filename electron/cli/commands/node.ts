/** What can be done to one node. */
import * as z from 'zod';
import type { Action } from '../../contract/changes/actions.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { printResult } from '../printing/result.ts';
import { findNode } from '../parsing/find.ts';
import { verbatim } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { clusterOption, integerParser, outageOption, previewedChangeOptions } from '../parsing/options.ts';

const verbs = [
  { word: 'start', kind: 'nodeStart', what: 'start a stopped node' },
  { word: 'stop', kind: 'nodeStop', what: 'stop a node; it is not restarted automatically' },
  { word: 'restart', kind: 'nodeRestart', what: 'stop and start a node' },
  { word: 'kill', kind: 'nodeKill', what: 'kill a node with SIGKILL; its service manager restarts it' },
] as const satisfies readonly { word: string; kind: Action['kind']; what: string }[];

export const nodeCommands = [
  defineCommandGroup('node', 'start, stop, restart or kill a node, or read its logs'),
  ...verbs.map(({ word, kind, what }) =>
    defineCommand(`node ${word} <node>`, {
      about: what,
      options: { ...previewedChangeOptions, ...(kind === 'nodeRestart' && outageOption) },
      async run(given, client) {
        const cluster = await awaitObservedCluster(client, given.cluster);
        const { nodeId } = findNode(cluster, given.node);
        await makeAndPrintChange(given, client, { request: { kind, clusterId: cluster.clusterId, nodeId } });
      },
    }),
  ),
  defineCommand('node log <node>', {
    about: "print the last lines of a node's logs",
    options: {
      '--lines <n>': { about: 'number of log lines to print', parse: integerParser(1, 2000), default: 50 },
      ...clusterOption,
    },
    async run(given, client) {
      const { nodeId } = findNode(await awaitObservedCluster(client, given.cluster), given.node);
      const { lines } = await client.nodes.log({ nodeId, lines: given.lines });
      printResult(given, { nodeId, lines }, () => verbatim(lines.map(readable)));
    },
  }),
  defineCommand('failover <node>', {
    about: 'transfer leadership to a node',
    options: previewedChangeOptions,
    async run(given, client) {
      const cluster = await awaitObservedCluster(client, given.cluster);
      const target = findNode(cluster, given.node).nodeId;
      await makeAndPrintChange(given, client, { request: { kind: 'failover', clusterId: cluster.clusterId, target } });
    },
  }),
];

const loggedSchema = z.object({
  time: z.string(),
  msg: z.string(),
  err: z.object({ message: z.string() }).optional(),
});

/**
 * "2026-12-23T09:10:59.896Z leads under ballot 1.1 from slot 4"; lines from other sources than the node's logger are
 * unchanged.
 */
function readable(line: string): string {
  try {
    const { time, msg, err } = loggedSchema.parse(JSON.parse(line));
    return `${time} ${[msg, ...(err ? [err.message] : [])].join(': ')}`;
  } catch {
    return line;
  }
}
