/**
 * `npm run bench -- large-backup`: a single node takes a backup above S3's limit for one upload, and sends it to SeaweedFS
 * over TLS. Then the command line fetches and verifies it. The sending process may need 200 MB. At full size this takes
 * 9 GB of memory and 60 GB of free disk.
 *
 *   --mebibytes N     of values; default 6144
 *   --weed PROGRAM    default: weed (conda-forge's `seaweedfs`)
 *   --json            for machines
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { S3_KEY_SECRET_NAME, DEFAULT_S3_REGION } from '../../../cluster-node/shared/contract/services/backups.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { backUpNow, jobsOf, megabytesOf } from './node-jobs.ts';
import { startSeaweed } from './seaweed.ts';

const MIB = 2 ** 20;
const MOST_SENDER_MEGABYTES = 200;

export async function benchLargeBackup(args: readonly string[]): Promise<void> {
  const options = {
    mebibytes: { type: 'string', default: '6144' },
    weed: { type: 'string', default: 'weed' },
    json: { type: 'boolean' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const keys = Math.ceil(Number(values.mebibytes));
  if (!(keys > 0)) throw Object.assign(new Error('--mebibytes takes a positive number'), { code: 'ERR_PARSE_ARGS' });
  const cluster = await createTestCluster(1, { quotaBytes: (keys + 1024) * MIB, electionTimeoutMs: 5000 });
  try {
    const figures = await measure(cluster, keys, values.weed);
    const lines = Object.entries(figures).map(([name, figure]) => `${name}: ${figure}`);
    process.stdout.write(`${values.json ? JSON.stringify(figures) : lines.join('\n')}\n`);
    if (figures.senderPeakMegabytes === 0 || figures.senderPeakMegabytes >= MOST_SENDER_MEGABYTES) process.exitCode = 1;
  } finally {
    await cluster.close();
  }
}

async function measure(cluster: TestCluster, keys: number, weed: string) {
  using s3 = await startSeaweed(weed, join(cluster.root, 's3'));
  const { url, accessKey, secretKey, caPath } = s3;
  const node = await cluster.begin();
  const client = cluster.client(node);
  try {
    for (let key = 0; key < keys; key++)
      await client.put(`big/${key}`, randomBytes(MIB * 0.75).toString('base64'), 120_000);
  } finally {
    client.close();
  }
  // Backups are switched on only now, so that none falls due while the node is filled.
  await node.kill();
  const store = { kind: 's3', url, accessKey, region: DEFAULT_S3_REGION, ca: readFileSync(caPath, 'utf8') } as const;
  const duties = { duties: { revision: 1, backups: { store } }, secrets: { [S3_KEY_SECRET_NAME]: secretKey } };
  writeFileSync(join(node.dir, 'duties.json'), serializeDuties(duties));
  node.editConfig((config) => (config['backupEveryMs'] = 7 * 86_400_000));
  node.start();
  await cluster.leader(cluster.nodes, 1_200_000);
  const { name, ...figures } = await backUpWatched(node);
  await node.kill();

  const [state, beganMs] = [join(cluster.root, 'state'), performance.now()];
  mkdirSync(state);
  const login = ['--s3-access-key', accessKey, '--s3-secret-stdin', '--s3-ca', caPath];
  const words = [join(root, 'dist/cli/synod.js'), '--state', state, 'backup', 'verify', `${url}/${name}`, ...login];
  process.stderr.write(`Sent: ${JSON.stringify(figures)}\n`);
  process.stderr.write(execFileSync(process.execPath, words, { input: secretKey }));
  return { ...figures, fetchAndVerifySeconds: Math.round((performance.now() - beganMs) / 1000) };
}

/** The job that runs after the node has written its note is the sender. */
async function backUpWatched(node: TestNode) {
  const beganMs = performance.now();
  const peaks = { take: 0, send: 0 };
  let takenMs = beganMs;
  const watch = setInterval(() => {
    const job = globSync(join(node.dir, 'data/backups/*.json')).length === 0 ? 'take' : 'send';
    if (job === 'take') takenMs = performance.now();
    peaks[job] = Math.max(peaks[job], ...jobsOf(node.pid).map((pid) => megabytesOf(pid, 'VmHWM')));
  }, 100);
  const { name, fileBytes } = await backUpNow(node).finally(() => clearInterval(watch));
  return {
    name,
    backupMebibytes: Math.round(fileBytes / MIB),
    takeSeconds: Math.round((takenMs - beganMs) / 1000),
    takerPeakMegabytes: Math.round(peaks.take),
    sendAndReadBackSeconds: Math.round((performance.now() - takenMs) / 1000),
    senderPeakMegabytes: Math.round(peaks.send),
  };
}
