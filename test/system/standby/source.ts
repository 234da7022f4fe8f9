/** An etcd that a standby can follow, and ways to judge both sides that do not involve Synod's own code. */
import { copyFileSync } from 'node:fs';
import { op, times, txnOf } from '../../../cluster-node/kv/machine-under-test.ts';
import type { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { AS_CLIENT, Company } from '../../fixtures/company-ca.ts';
import { type etcdReleases, startEtcdMembers } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import type { Site } from '../runbooks/site.ts';

export const WAIT_MS = 90_000;
export const AS_ROOT = '--cacert ca.crt --cert root.crt --key root.key';

/** Three members with mutual TLS and authentication. The site gets `ca`, `root` and `app` as `.crt` and `.key` files. */
export async function startSecureEtcd(site: Site, release: keyof typeof etcdReleases, flags: readonly string[] = []) {
  const company = new Company(site.dir).make('ca');
  const forBoth = [
    'extendedKeyUsage=serverAuth,clientAuth',
    'subjectAltName=IP:127.0.0.1,DNS:etcd.example.com,DNS:localhost',
  ];
  // etcd's gateway refuses a certificate with a common name while authentication is on.
  company.make('server', { by: 'ca', subject: '/O=etcd', extensions: forBoth });
  for (const name of ['root', 'app']) company.make(name, { by: 'ca', extensions: AS_CLIENT });
  for (const name of ['ca', 'root', 'app']) copyFileSync(company.path(`${name}.pem`), company.path(`${name}.crt`));
  const tls = { ca: company.path('ca.pem'), cert: company.path('server.pem'), key: company.path('server.key') };
  const members = await startEtcdMembers(3, { release, tls, flags });
  const etcdctl = etcdctlAt(
    site,
    members.map(({ endpoint }) => endpoint),
    AS_ROOT,
  );
  for (const words of [
    'role add root',
    'user add root:top',
    'user grant-role root root',
    'role add app',
    'role grant-permission app readwrite app/ --prefix',
    'role grant-permission app readwrite /service/ --prefix',
    'user add app:sesame',
    'user grant-role app app',
    'auth enable',
  ])
    await etcdctl(words);
  return { members, etcdctl, company };
}

export async function putManyKeys(client: EtcdClient, prefix: string, count: number): Promise<void> {
  for (let done = 0; done < count; done += 125) {
    const success = times(Math.min(125, count - done), (at) => op.put(`${prefix}${1e8 + done + at}`));
    await client.txn(txnOf({ success }));
  }
}

export type Etcdctl = ((words: string) => Promise<string>) & { readonly line: string };

/** Rejects with the output if the command fails. */
export function etcdctlAt(site: Site, endpoints: readonly string[], options = ''): Etcdctl {
  const line = `env -i PATH="$PATH" etcdctl --endpoints ${endpoints.join()} --dial-timeout 10s --command-timeout 10s ${options}`;
  return Object.assign((words: string) => site.succeeds(`${line} ${words}`), { line });
}

export async function endpointsOf(site: Site, cluster: string): Promise<string[]> {
  return (JSON.parse(await site.succeeds(`synod --json cluster access ${cluster}`)) as { endpoints: string[] })
    .endpoints;
}

/** As the cluster's operator. */
export async function etcdctlOf(site: Site, cluster: string): Promise<Etcdctl> {
  const { endpoints, tls } = await site.useAccess(`synod cluster access ${cluster}`);
  return etcdctlAt(site, endpoints, `--cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key}`);
}

/** Every key with its value, version, revisions and lease. Lease ids are too large for JSON's numbers. */
export async function contentsOf(etcdctl: Etcdctl, options = ''): Promise<string> {
  const [, revision, pairs] =
    /"revision":(\d+).*?\},(.*)/s.exec(await etcdctl(`get '' --from-key -w json ${options}`)) ?? [];
  if (!pairs?.includes('"kvs"')) throw new Error('the store has no keys');
  return options === '' ? `${revision} ${pairs}` : pairs;
}

export const acceptsWrites = (etcdctl: Etcdctl): Promise<boolean> =>
  etcdctl('put app/probe 1 --command-timeout 2s').then(
    () => true,
    () => false,
  );

/** Waits until the status says this, and returns it in one line. */
export function awaitStatus(site: Site, cluster: string, wanted: RegExp, deadlineMs = WAIT_MS): Promise<string> {
  const status = async () => {
    const said = (await site.run(`synod status ${cluster}`)).said.replaceAll(/\s+/g, ' ');
    if (wanted.test(said)) return said;
    throw new Error(said);
  };
  return until(`a status that says ${wanted}`, status, deadlineMs);
}

export const FOLLOWS = /Standby of \S+, \d\.\d s behind\. Contents verified/;

/** A figure from a node's `/metrics`. NaN: the node does not report it. */
export async function metricOf(endpoint: string, port: number, name: string): Promise<number> {
  const text = await fetch(`http://${new URL(endpoint).hostname}:${port}/metrics`).then(
    (response) => response.text(),
    () => '',
  );
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1]);
}

export const REVISION = 'etcd_debugging_mvcc_current_revision';

/** The commands that the status advises, in its order. */
export async function advisedCommandsOf(site: Site, cluster: string): Promise<string[]> {
  const { said } = await site.run(`synod status ${cluster}`);
  return [
    ...new Set(Array.from(said.matchAll(/^ *(?:To|If) [^:]+: ((?:synod|etcdctl) .*)$/gm), ([, line = '']) => line)),
  ];
}
