/** A real kube-apiserver on a cluster, started as the manual says, and a client of its API. */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { documented, programsIn, WAIT_MS } from './client-site.ts';
import type { ManagedCluster } from './managed-cluster.ts';

export const MAPS = '/api/v1/namespaces/default/configmaps';
const TOKEN = 'only-here';
const POLL_MS = 200;
/** Besides the documented lines: loopback only, with a certificate that it makes itself. */
const OPTIONS = [
  '--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none',
  '--cert-dir=own --token-auth-file=tokens',
  '--service-account-issuer=https://kube.test --service-account-key-file=sa.key --service-account-signing-key-file=sa.key',
  '--service-cluster-ip-range=10.0.0.0/24 -v=2',
].join(' ');

export interface Resource {
  readonly metadata: { readonly name: string; readonly resourceVersion: string; readonly continue: string };
  readonly items: readonly Resource[];
}

function apiAt(server: { port: number | undefined; ca: string }) {
  const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
  const open = (method: string, path: string, body?: object) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...server, host: '127.0.0.1', method, path, headers }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  /** Repeats a call until it ends with one of these statuses, as controllers do. */
  const call = (line: string, statuses: number[], body?: object) => {
    const [method = '', path = ''] = line.split(' ');
    const attempt = async () => {
      const response = await open(method, path, body);
      const answer = await text(response);
      if (statuses.includes(response.statusCode ?? 0)) return answer;
      await pause(POLL_MS);
      throw new Error(answer);
    };
    return until(line, attempt, WAIT_MS);
  };
  const get = async (path: string) => JSON.parse(await call(`GET ${path}`, [200])) as Resource;
  // 409: an attempt without an answer has created it.
  const create = (name: string) => call(`POST ${MAPS}`, [201, 409], { metadata: { name } });
  return { open, call, get, create };
}

/** Also writes the file `kubeconfig` in the site's folder. */
export async function startApiServer(
  cluster: Pick<ManagedCluster, 'files' | 'endpoints'>,
  context: TestContext,
  options = '',
) {
  const dir = mkdtempSync(join(tmpdir(), 'synod-kube-'));
  context.onTestFinished(() => rmSync(dir, { recursive: true }));
  const site = programsIn(dir, context);
  for (const [name, content] of Object.entries(cluster.files)) site.write(name, content);
  const [port] = await freePorts(1);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  site.write('sa.key', privateKey.export({ type: 'pkcs1', format: 'pem' }));
  site.write('tokens', `${TOKEN},admin,1,system:masters\n`);
  site.start(`${documented('Kubernetes', await cluster.endpoints())} ${OPTIONS} ${options} --secure-port=${port}`);
  const ca = await until(
    'its certificate',
    () => readFileSync(join(dir, 'own/apiserver.crt'), 'utf8') || null,
    WAIT_MS,
  );
  const api = apiAt({ port, ca });
  await api.call('GET /readyz', [200]);
  const kubeconfig = {
    clusters: [
      { name: 'test', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'own/apiserver.crt' } },
    ],
    users: [{ name: 'admin', user: { token: TOKEN } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    'current-context': 'test',
  };
  site.write('kubeconfig', JSON.stringify(kubeconfig));
  return { site, api };
}
