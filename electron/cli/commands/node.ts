import type { Command } from 'commander';
import * as z from 'zod';
import type { Action } from '../../contract/actions.ts';
import { act } from '../act.ts';
import { addConsentOption, type Consent } from '../consent.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { findNode } from '../find.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { wholeNumber } from './lab.ts';

const verbs = [
  { word: 'start', kind: 'nodeStart', what: 'start a stopped node' },
  { word: 'stop', kind: 'nodeStop', what: 'stop a node; it stays stopped' },
  { word: 'restart', kind: 'nodeRestart', what: 'stop and start a node' },
  { word: 'kill', kind: 'nodeKill', what: 'kill a node with SIGKILL; its service manager restarts it' },
] as const satisfies readonly { word: string; kind: Action['kind']; what: string }[];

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

/** `synod node start|stop|restart|kill|log NODE [--cluster NAME]`. */
export function addNodeCommands(program: Command): void {
  const node = program.command('node').description('start, stop, restart or kill a node, or read its log');
  for (const verb of verbs) {
    addConsentOption(node.command(verb.word))
      .argument('<node>', 'name or id')
      .description(verb.what)
      .option('--cluster <cluster>', 'its cluster, if there are several')
      .action(async (name: string, given: Consent & { cluster?: string }) => {
        const options = program.opts<GlobalOptions>();
        await withEngine(resolveStateDir(options.state), async (client) => {
          const cluster = await observedCluster(client, given.cluster);
          const { nodeId } = findNode(cluster, name);
          const operation = await act(client, { kind: verb.kind, clusterId: cluster.clusterId, nodeId }, given);
          printResult(options, { ok: true, operation }, () => operation.outcome ?? operation.title);
        });
      });
  }

  node
    .command('log')
    .argument('<node>', 'name or id')
    .description("print the last lines of a node's log")
    .option('--lines <n>', 'how many', wholeNumber(1, 2000), 50)
    .option('--cluster <cluster>', 'its cluster, if there are several')
    .action(async (name: string, given: { lines: number; cluster?: string }) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { nodeId } = findNode(await observedCluster(client, given.cluster), name);
        const { lines } = await client.nodes.log({ nodeId, lines: given.lines });
        printResult(options, { ok: true, nodeId, lines }, () => lines.map(readable));
      });
    });
}
