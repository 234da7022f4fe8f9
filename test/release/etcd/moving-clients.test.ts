/** The manual's lines move a real etcd's clients to Synod and back. The judge is etcdctl, with the files that it had for etcd. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import { EMPTY_TRUST_STORE } from '../../../cluster-node/shared/contract/cluster/trust.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { clientCasIn } from '../../../electron/engine/state/certificates/client-trust.ts';
import { issueUnderIntermediate } from '../../../electron/engine/state/certificates/issuer.ts';
import { CaStore } from '../../../electron/engine/state/certificates/ca-store.ts';
import { commandsIn, root } from '../../fixtures/cli/synod.ts';
import { admitted } from '../../fixtures/engine/client-files.ts';
import { cleanUp } from '../../fixtures/engine/engine-under-test.ts';
import { AS_CLIENT, Company } from '../../fixtures/company-ca.ts';
import { sectionsIn } from '../../fixtures/runbooks/page.ts';
import { ETCDCTL, etcdReleases, hasEtcd, hasEtcdctl, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const USER = 'kube-apiserver-etcd-client';
const PATIENCE = '--dial-timeout 30s --command-timeout 60s';
const OLD_FILES = `--cacert ca.crt --cert client.crt --key client.key ${PATIENCE}`;
const AS_LEAF = ['keyUsage=critical,digitalSignature,keyEncipherment', 'basicConstraints=critical,CA:FALSE'];
const FOR_BOTH = [...AS_LEAF, 'extendedKeyUsage=serverAuth,clientAuth'];
const CFSSL_CA = {
  key: 'rsa',
  subject: '/C=US/ST=CA/L=San Francisco/O=etcd/OU=Security/CN=etcd',
  extensions: ['keyUsage=critical,keyCertSign,cRLSign', 'basicConstraints=critical,CA:TRUE,pathlen:2'],
} as const;

type Shape = Record<'ca' | 'client', NonNullable<Parameters<Company['make']>[1]>>;

const KUBEADM: Shape = {
  ca: {
    key: 'rsa',
    subject: '/CN=etcd-ca',
    extensions: [
      'keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign',
      'basicConstraints=critical,CA:TRUE',
      'subjectAltName=DNS:etcd-ca',
    ],
  },
  client: { key: 'rsa', subject: `/CN=${USER}`, extensions: [...AS_LEAF, ...AS_CLIENT, 'subjectKeyIdentifier=none'] },
};
const otherShapes: Record<string, Shape> = {
  'cfssl, where "hosts": [""] gives an empty name': {
    ca: CFSSL_CA,
    client: { extensions: [...FOR_BOTH, 'subjectAltName=DER:30028200'] },
  },
  'cfssl, with an EC key and no common name': {
    ca: { ...CFSSL_CA, key: 'p384', subject: '/O=etcd' },
    client: { subject: '/O=clients', extensions: FOR_BOTH },
  },
  'openssl, without usages': { ca: { extensions: ['basicConstraints=CA:TRUE'] }, client: { extensions: [] } },
};

describe.skipIf(!hasEtcd || !hasEtcdctl)("etcd's clients (needs etcd and etcdctl)", { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-mv-'));
  const company = new Company(folder);
  const commands = commandsIn(folder);
  afterAll(async () => {
    commands.close();
    await cleanUp(join(folder, 'state'));
    rmSync(folder, { recursive: true });
  });

  function makeFiles({ ca, client }: Shape): void {
    company.make('old', ca).make('client', { ...client, by: 'old' });
    copyFileSync(company.path('old.pem'), company.path('ca.crt'));
    copyFileSync(company.path('client.pem'), company.path('client.crt'));
    // Neither kubeadm nor cfssl writes PKCS #8.
    company.openssl('pkey', '-in', 'old.key', '-traditional', '-out', 'ca.key');
  }

  async function run(line: string): Promise<string> {
    const [program = '', ...words] = line.trim().split(/\s+/);
    const path = { openssl: 'openssl', etcdctl: ETCDCTL, etcdutl: etcdReleases['3.5'].restorer }[program];
    if (path !== undefined) return (await promisify(execFile)(path, words, { cwd: folder })).stdout;
    const { code, result, said } = await commands.run(...words);
    expect([program, code], `${line}: ${JSON.stringify(result)} ${said}`).toEqual(['synod', 0]);
    return JSON.stringify(result);
  }
  const ctl = (endpoint: string, words: string) => run(`etcdctl --endpoints ${endpoint} ${OLD_FILES} ${words}`);
  const nodeEndpoint = async () =>
    (JSON.parse(await run('synod cluster access orders')) as { endpoints: [string] }).endpoints[0];

  /** Fills in only the hosts, their endpoints and the client's files. */
  async function follow(heading: string, etcd = ''): Promise<void> {
    const sections = sectionsIn(readFileSync(join(root, 'docs/start/coming-from-etcd.md'), 'utf8'));
    for (const { line } of sections.find((one) => one.heading === heading)!.commands) {
      const node = line.includes('https://db1:2379') ? await nodeEndpoint() : '';
      const placed = line
        .replace('https://etcd1:2379', etcd)
        .replaceAll('//etcd1:', '//127.0.0.1:')
        .replace('https://db1:2379', node)
        .replace('db1,db2,db3', 'host-1');
      await run(placed.replace(/#.*|\\\n/g, '').replace('…', OLD_FILES));
    }
  }

  async function stateAt(endpoint: string) {
    const { header, kvs } = JSON.parse(await ctl(endpoint, 'get app/ --prefix -w json')) as {
      header: { revision: number };
      kvs: unknown[];
    };
    return { revision: header.revision, kvs };
  }

  /** The first events of a watcher that has seen revision 2. */
  async function resumed(endpoint: string, count: number): Promise<unknown[]> {
    const words = `--endpoints ${endpoint} ${OLD_FILES} watch app/ --prefix --rev 3 -w json`.split(' ');
    const watch = spawn(ETCDCTL, words, { cwd: folder });
    onTestFinished(() => void watch.kill());
    const events: unknown[] = [];
    for await (const line of createInterface(watch.stdout))
      if (events.push(...(JSON.parse(line) as { Events: unknown[] }).Events) >= count) break;
    expect(events).toHaveLength(count);
    return events;
  }

  test('keep their kubeadm certificates, users and revisions when moved to Synod and back', async () => {
    makeFiles(KUBEADM);
    company.make('server', { by: 'old', extensions: [...FOR_BOTH, 'subjectAltName=IP:127.0.0.1'] });
    const tls = { ca: company.path('ca.crt'), cert: company.path('server.pem'), key: company.path('server.key') };
    const old = await startEtcd({ tls });
    onTestFinished(() => old.stop());
    const users = [
      `user add ${USER} --no-password`,
      `user grant-role ${USER} root`,
      'user add root:top',
      'user grant-role root root',
    ];
    for (const words of [
      'put app/a 1',
      'put app/b 1',
      'put app/a 2',
      'del app/b',
      'role add root',
      ...users,
      'auth enable',
    ])
      await ctl(old.endpoint, words);
    const before = await stateAt(old.endpoint);
    const missed = await resumed(old.endpoint, 3);

    await run('synod lab up --hosts 1');
    await follow('Check the certificates');
    await run('synod ca import etcd ca.crt ca.key');
    await follow('Without a standby', old.endpoint);
    await old.stop();
    const node = await nodeEndpoint();
    // Synod's test write and its deletion take two revisions.
    expect(await stateAt(node)).toEqual({ ...before, revision: before.revision + 2 });
    await ctl(node, 'put app/c 1');
    const events = await resumed(node, 4);
    expect(events).toMatchObject([...missed, { kv: { mod_revision: before.revision + 3 } }]);

    const get = `etcdctl --endpoints ${node} --cacert ca.crt get app/a`;
    await expect(run(`${get} --cert server.pem --key server.key ${PATIENCE}`)).rejects.toThrow('user name is empty');
    expect(await ctl(node, 'get app/a --user root:top')).toBe('app/a\n2\n');
    await expect(run(`${get} --user root:top --dial-timeout 1s`)).rejects.toThrow('deadline exceeded');
    // etcdctl does not say why.
    const { hostname: host, port } = new URL(node);
    const bare = connect({ host, port: Number(port), ca: company.text('ca.crt') }).resume();
    await expect(once(bare, 'close')).rejects.toMatchObject({ code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' });

    await follow('After the first write');
    const back = await startEtcd({ tls, dataDir: join(folder, 'etcd1.etcd') });
    onTestFinished(() => back.stop());
    expect(await stateAt(back.endpoint)).toEqual(await stateAt(node));
    expect(await resumed(back.endpoint, 4)).toEqual(events);
  });

  /** A node's client port as `--ca` and `--client-ca` set it up, without the cost of a cluster. */
  async function portUnderOldCa(): Promise<string> {
    const cas = new CaStore({ dir: mkdtempSync(join(folder, 'cas-')), clock: Date.now });
    await cas.add({ name: 'etcd', files: [company.text('ca.crt'), company.text('ca.key')], passphrase: null });
    const { certificate: cert, key } = await issueUnderIntermediate(
      cas.get('etcd'),
      clientApiLeafRequest('n-aaaaaaaa'),
      Date.now(),
    );
    const { certificate: ca } = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const trust = { ...EMPTY_TRUST_STORE, clientCas: await clientCasIn([company.text('ca.crt')], Date.now()) };
    const server = createClientServer(new SingleMachinePort(), { ca, cert, key, trust });
    onTestFinished(() => server.close(10));
    return `https://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  }

  test.for(Object.entries(otherShapes))('can keep using certificates in the style of %s', async ([, shape]) => {
    makeFiles(shape);
    await follow('Check the certificates');
    expect(await ctl(await portUnderOldCa(), 'put a 1')).toBe('OK\n');
  });

  test("are refused if their certificate has its CA's subject, as the manual's check predicts", async () => {
    // Go leaves out the key identifier if the subjects are equal.
    makeFiles({ ca: CFSSL_CA, client: { ...CFSSL_CA, extensions: [...FOR_BOTH, 'authorityKeyIdentifier=none'] } });
    await expect(follow('Check the certificates')).rejects.toThrow(/self.signed certificate/);
    const files = { ca: company.text('ca.crt'), cert: company.text('client.crt'), key: company.text('client.key') };
    expect(await admitted({ endpoints: [await portUnderOldCa()], ...files })).toEqual([false]);
  });
});
