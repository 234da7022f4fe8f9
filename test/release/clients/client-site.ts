/** A cluster, and a folder with its certificates in which a client program runs the lines of docs/clients/clients.md. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import type { NodeConfig } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { condaFolder, condaPackages } from '../../run/setup/places.ts';

export const WAIT_MS = 120_000;

/** The last block of code below a heading of the page, with these endpoints in place of db1, db2 and db3. */
export function documented(heading: string, endpoints: readonly string[]): string {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/clients/clients.md'), 'utf8');
  const section = page.split(/^#{2,} /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const code = [...section.matchAll(/^```\w+\n(.*?)\n```/gms)].at(-1)?.[1];
  if (code === undefined) throw new Error(`docs/clients/clients.md has no code below "${heading}"`);
  return code.replace(/db(\d):2379/g, (_, number) => endpoints[Number(number) - 1] ?? '');
}

/** The `haproxy.cfg` of docs/operating/standby.md, which listens at `address`. */
export function documentedBalancer(address: string, servers: readonly { endpoint: string; healthPort: number }[]) {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/operating/standby.md'), 'utf8');
  const lines = servers.map(({ endpoint, healthPort }) => {
    const { host } = new URL(endpoint);
    return `  server s${host} ${host} port ${healthPort}\n`;
  });
  return (/# haproxy.cfg\n(.*?)  server /s.exec(page)?.[1] ?? '').replace('192.0.2.17:2379', address) + lines.join('');
}

export function skipWithout(program: keyof typeof condaPackages, { skip }: TestContext): void {
  const reason = `${program} is missing: "npm run test:setup" installs conda-forge's ${condaPackages[program]}`;
  skip(!existsSync(join(condaFolder, 'bin', program)), reason);
}

/** Runs programs in `dir`. They end with the test. If it fails, their last output is shown. */
export function programsIn(dir: string, { onTestFinished, onTestFailed }: TestContext) {
  let output = '';
  onTestFailed(() => void process.stderr.write(output.slice(-6000)));
  return {
    dir,
    write: (name: string, text: string) => writeFileSync(join(dir, name), text),
    output: () => output,
    start(command: string): ChildProcess {
      const env = { PATH: `${join(condaFolder, 'bin')}:${process.env['PATH']}`, HOME: dir, TMPDIR: dir };
      const child = spawn('sh', ['-c', `exec ${command}`], { cwd: dir, env });
      const closed = new Promise((resolve) => child.once('close', resolve));
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
      onTestFinished(async () => {
        child.kill('SIGKILL');
        await closed;
      });
      return child;
    },
  };
}

/** Everything ends with the test. */
export async function openSite(context: TestContext, settings: Partial<NodeConfig> = {}) {
  const cluster = await createTestCluster(3, { electionTimeoutMs: 1000, ...settings });
  context.onTestFinished(() => cluster.close());
  const first = await cluster.begin(WAIT_MS);
  const programs = programsIn(cluster.root, context);
  const { certificate, key } = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  programs.write('ca.pem', cluster.authority.certificate);
  programs.write('client.pem', certificate);
  programs.write('client.key', key);
  const nodes = [first, ...cluster.nodes.filter((node) => node !== first)];
  const endpoints = nodes.map(({ member }) => `127.0.0.1:${member.clientPort}`);
  return {
    ...programs,
    cluster,
    /** The leader is named first, so clients that use one node at a time lose theirs with it. */
    lines: (heading: string) => documented(heading, endpoints),
    killLeader: async () => (await cluster.leader(cluster.nodes, WAIT_MS)).kill(),
    async put(name: string, value: string): Promise<void> {
      const client = cluster.client(await cluster.leader(cluster.nodes, WAIT_MS));
      await until(`a put of ${name}`, () => client.put(name, value).then(() => true), WAIT_MS).finally(() =>
        client.close(),
      );
    },
  };
}
