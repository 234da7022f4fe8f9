/** Runs a workload of bench/load on a test cluster, and talks to it line by line. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { LOAD_PROGRAM, loadArguments } from '../../bench/load/program.ts';
import { writeClientFiles } from '../../bench/node/clusters.ts';
import type { TestCluster } from '../../fixtures/test-cluster.ts';

const ANSWER_WITHIN_MS = 120_000;

export interface GoClient extends Disposable {
  /** Sends a line, and returns the next line of its output. */
  ask(line: string): Promise<string>;
  /** Ends its input, and returns the next line of its output. */
  finish(): Promise<string>;
}

export const endpointsOf = ({ nodes }: TestCluster): string[] =>
  nodes.map(({ member }) => `https://${member.address}:${member.clientPort}`);

export async function startGoClient(cluster: TestCluster, work: string, count: number): Promise<GoClient> {
  const tls = await writeClientFiles(cluster.root, cluster.authority);
  const client = spawn(LOAD_PROGRAM, loadArguments({ endpoints: endpointsOf(cluster), tls }, work, count));
  process.once('exit', () => client.kill());
  client.stderr.pipe(process.stderr);
  const lines = createInterface(client.stdout)[Symbol.asyncIterator]();
  const answer = async (): Promise<string> => {
    const line = await Promise.race([lines.next(), sleep(ANSWER_WITHIN_MS, null, { ref: false })]);
    if (line === null) throw new Error(`the client got no further for ${ANSWER_WITHIN_MS / 1000} s`);
    if (line.done) throw new Error('the client has failed; its reason is above');
    return line.value;
  };
  return {
    ask(line) {
      client.stdin.write(`${line}\n`);
      return answer();
    },
    finish() {
      client.stdin.end();
      return answer();
    },
    [Symbol.dispose]: () => void client.kill(),
  };
}
