/**
 * Plants a marker in every value, key name, password, token and address that a user can enter, and searches every file
 * and message that leaves the hosts or the console. Each of them may hold only the kinds of marker that it is for.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { S3_LOGIN, StrictS3 } from '../../../cluster-node/services/backups/s3-under-test.ts';
import { readBundle } from '../../../electron/contract/incidents/bundle.ts';
import { hasReceivers, MAIL_LOGIN, startReceivers } from '../../fixtures/alert-receivers.ts';
import { hasEtcd, hasEtcdctl, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { etcdctlAt, etcdctlOf } from '../standby/source.ts';
import { findMarkers, type MarkerKind } from './marker-search.ts';

const hasAge = spawnSync('age', ['--version']).status === 0;
const WAIT_MS = 60_000;
const HOSTS = ['zqfirsthost', 'zqsecondhost'] as const;

/** A cluster with markers in all its inputs, and what has left it so far. */
class MarkedSite extends Site {
  readonly #markers = new Map<string, MarkerKind>([
    [S3_LOGIN.secretKey, 'secret'],
    [S3_LOGIN.sessionToken, 'secret'],
    [MAIL_LOGIN.password, 'secret'],
    ['PRIVATE KEY', 'secret'],
    ['AGE-SECRET-KEY', 'secret'],
    ['localhost', 'address'],
    ['127.0.0.1', 'address'],
    ...HOSTS.map((name) => [name, 'address'] as const),
  ]);
  /** What the commands have printed. */
  output = '';

  mark(kind: MarkerKind, name: string, marker = `zq${name}${kind}`): string {
    this.#markers.set(marker, kind);
    return marker;
  }

  async synod(line: string, { stdin = '', exitCode = 0 } = {}): Promise<string> {
    const whole = stdin === '' ? `synod ${line}` : `printf %s '${stdin}' | synod ${line}`;
    const { code, stdout, said } = await this.run(whole);
    this.output += said.slice(`$ ${whole}`.length);
    expect.soft(code, said).toBe(exitCode);
    return stdout;
  }

  read(file: string): Buffer {
    return readFileSync(join(this.dir, file));
  }

  /** Decrypts with the age program, not with the product's library. */
  decrypt(content: Buffer): Buffer {
    return execFileSync('age', ['-d', '-i', join(this.dir, 'age.key')], { input: content, maxBuffer: 1 << 28 });
  }

  kindsIn(content: Buffer | string): MarkerKind[] {
    const found = [...findMarkers(content, this.#markers.keys()).keys()];
    return [...new Set(found.flatMap((marker) => this.#markers.get(marker) ?? []))];
  }

  /** Soft, so that one run reports every leak. */
  expectOnly(allowed: readonly MarkerKind[], what: string, content: Buffer | string): void {
    const forbidden = [...this.#markers].flatMap(([marker, kind]) => (allowed.includes(kind) ? [] : marker));
    expect.soft(content.length, `the size of ${what}`).toBeGreaterThan(0);
    expect.soft(Object.fromEntries(findMarkers(content, forbidden)), what).toEqual({});
  }
}

/** Answers every request itself, so the marked host names are never looked up. */
async function startProxy() {
  const requests: { head: string; body: string }[] = [];
  const server = createServer((request, response) => {
    const head = JSON.stringify([request.url, request.headers]);
    void text(request).then(
      (body) => response.end(`${requests.push({ head, body })}`),
      () => response.destroy(),
    );
  });
  server.on('connect', (_, socket) => socket.write('HTTP/1.1 200 OK\r\n\r\n', () => server.emit('connection', socket)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { requests, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function plantInServices(site: MarkedSite) {
  const [s3, proxy, receivers] = await Promise.all([new StrictS3().start(), startProxy(), startReceivers('127.0.0.1')]);
  onTestFinished(receivers.close);
  const host = (name: string) => `${site.mark('address', name)}.invalid`;
  const login = '--proxy-user synod --proxy-password-stdin';
  const route = `--proxy ${proxy.url} --proxy-except localhost,${host('except')}`;
  await site.synod(`cluster configure orders ${route} ${login}`, { stdin: site.mark('secret', 'proxy') });
  // Without the proxy, the receivers' names would be looked up.
  expect(site.output).toContain(`through ${proxy.url}`);
  await site.synod(`alert configure orders --console-url https://${host('console')}`);
  const url = (name: string) => `http://${host(name)}/${site.mark('secret', name)}`;
  writeFileSync(join(site.dir, 'token'), site.mark('secret', 'bearer'));
  await site.synod(`alert add orders --name chat --webhook ${url('chat')} --token-file token`);
  await site.synod(`alert add orders --name beat --heartbeat ${url('beat')}`);
  await site.synod(`alert add orders --name former --alertmanager ${url('former')}`);
  const mail = `--mail ops@${host('to')} --from synod@${host('from')} --ca-file ${receivers.caFile}`;
  const smtp = `--smtp smtp://127.0.0.1:${receivers.mailPorts.starttls} --user ${MAIL_LOGIN.user} --password-stdin`;
  await site.synod(`alert add orders --name mail ${mail} ${smtp}`, { stdin: MAIL_LOGIN.password });
  await site.synod('alert test orders');
  await site.synod('alert remove orders former');

  await site.succeeds('age-keygen -o age.key');
  writeFileSync(join(site.dir, 'session'), S3_LOGIN.sessionToken);
  const to = `--to http://localhost:${s3.port}/bucket/${site.mark('address', 'bucket')} --s3-region eu-central-1`;
  const key = `--s3-access-key ${S3_LOGIN.accessKey} --s3-secret-stdin --s3-session-token-file session`;
  const recipient = (await site.succeeds('age-keygen -y age.key')).trim();
  await site.synod(`backup configure orders ${to} ${key} --encrypt-to ${recipient}`, { stdin: S3_LOGIN.secretKey });
  return { s3, proxy, receivers };
}

async function plantInKeys(site: MarkedSite): Promise<void> {
  const [key, value] = [(name: string) => site.mark('key', name), (name: string) => site.mark('value', name)];
  await site.synod(`kv put ${key('gone')} ${value('gone')} --why ${key('why')}`);
  await site.synod(`kv put ${key('gone')} ${value('refused')} --seen 99`, { exitCode: 1 });
  await site.synod(`kv del ${key('gone')} --confirm ${key('gone')}`);
  const pair = { key: btoa(key('import')), value: btoa(value('import')) };
  writeFileSync(join(site.dir, 'keys.json'), JSON.stringify({ header: { revision: 1 }, kvs: [pair], count: 1 }));
  await site.synod('kv import keys.json --yes');

  const user = site.mark('client', 'user');
  await site.synod('auth role add app --yes');
  await site.synod(`auth role grant-permission app readwrite ${key('role')}/ --prefix --yes`);
  await site.synod(`auth role grant-permission app read ${key('start')} ${key('zend')} --yes`);
  await site.synod(`auth role revoke-permission app ${key('start')} ${key('zend')} --yes`);
  await site.synod(`auth user add ${user} --role app --yes --password-stdin`, { stdin: site.mark('secret', 'user') });
  await site.synod('auth enable --yes --refuse-clients --password-stdin', { stdin: site.mark('secret', 'root') });
  const certificate = site.mark('client', 'certificate');
  await site.synod(`cluster access orders --user ${certificate}`);

  const etcdctl = await etcdctlOf(site, 'orders');
  await etcdctl(`--user ${user}:${site.mark('secret', 'user')} put ${key('role')}/${key('app')} ${value('app')}`);
  const refused = [
    `--user ${user}:${site.mark('secret', 'wrong')} get a`,
    `--user ${user}:${site.mark('secret', 'user')} put ${key('denied')}/a ${value('denied')}`,
  ];
  for (const words of refused) await expect(etcdctl(words)).rejects.toThrow(/authentication failed|permission denied/);
  await site.synod(`clients limit ${user} --rate 100 --ttl 10m --yes`);
}

async function plantInStandby(site: MarkedSite): Promise<void> {
  const source = await startEtcd();
  onTestFinished(() => source.stop());
  const [etcdctl, password] = [etcdctlAt(site, [source.endpoint]), site.mark('secret', 'source')];
  await etcdctl(`put ${site.mark('key', 'source')}/a ${site.mark('value', 'source')}`);
  for (const words of ['role add root', `user add root:${password}`, 'user grant-role root root', 'auth enable'])
    await etcdctl(words);
  const from = `http://localhost:${new URL(source.endpoint).port}`;
  await site.synod(`standby create spare --from ${from} --user root --hosts ${HOSTS[1]} --yes`, { stdin: password });
}

async function searchBundles(site: MarkedSite): Promise<void> {
  const modes: [cluster: string, options: string, holds: MarkerKind[]][] = [
    ['orders', '', ['address', 'client']],
    ['orders', '--key-names', ['address', 'client', 'key']],
    ['orders', '--replace-addresses', []],
    ['orders', '--key-names --replace-addresses', ['key']],
    ['spare', '', ['address']],
    ['spare', '--replace-addresses', []],
  ];
  for (const [at, [cluster, options, holds]] of modes.entries()) {
    await site.synod(`incident export --cluster ${cluster} --from 1h --out ${at}.incident ${options}`);
    const [what, content] = [`the bundle of ${cluster} ${options}`, site.read(`${at}.incident`)];
    site.expectOnly(holds, what, content);
    expect.soft(site.kindsIn(content), what).toEqual(expect.arrayContaining(holds));
    const { explanations, journal, outline, attachments } = await readBundle(new Blob([new Uint8Array(content)]));
    const ofNode = ['Configuration', 'Data directory', 'Recording'].map((part) => `${part} of node-1`);
    expect.soft(attachments.map(({ name }) => name)).toEqual(['Versions', 'Cluster', 'Plan', ...ofNode]);
    expect.soft(JSON.stringify([explanations, journal, outline]), what).not.toContain('[withheld]');
  }
}

async function searchBackups(site: MarkedSite, s3: StrictS3): Promise<void> {
  await site.synod('cluster backup orders --to new.backup');
  await site.synod('cluster backup orders --to plain.backup --encrypt-to off');
  for (const file of ['new.backup', 'first.backup', 'other.backup']) {
    site.expectOnly([], file, site.read(file));
    writeFileSync(join(site.dir, 'decrypted'), site.decrypt(site.read(file)));
    await site.synod('backup verify decrypted');
  }
  await site.synod('backup verify new.backup', { exitCode: 1 });
  await site.synod('backup verify new.backup --identity age.key');
  for (const plain of [site.read('plain.backup'), site.decrypt(site.read('new.backup'))]) {
    expect(site.kindsIn(plain)).toEqual(expect.arrayContaining(['value', 'key']));
    site.expectOnly(['value', 'key', 'address', 'client'], 'a decrypted backup', plain);
  }

  await site.synod('backup test orders');
  const late = site.mark('value', 'late');
  const put = await site.synod(`--json kv put ${site.mark('key', 'late')} ${late} --cluster orders`);
  const { revision } = JSON.parse(put) as { revision: number };
  await site.synod('cluster restore new.backup --into orders --confirm orders --identity age.key');
  const isArchived = () => [...s3.objects.keys()].some((name) => name.endsWith(`.r${revision}.piece.age`));
  await until('the last write in the archive', isArchived, WAIT_MS);
  // A receipt is empty: its name says everything.
  for (const [name, content] of s3.objects) {
    // The first folder is the destination's own address.
    site.expectOnly([], 'a name at the destination', name.slice(name.indexOf('/')));
    if (content.length > 0) site.expectOnly([], `${name} at the destination`, content);
  }
  const decrypted = [...s3.objects].flatMap(([name, content]) => (name.endsWith('.age') ? site.decrypt(content) : []));
  for (const one of decrypted) site.expectOnly(['value', 'key', 'address', 'client'], 'a decrypted object', one);
  expect.soft(Buffer.concat(decrypted).includes(late), 'the archive has the last write').toBe(true);
}

it("the leak check's search finds a planted marker string at any offset of compressed or encoded text, and no other marker", () => {
  const marker = 'zqcontrolvalue';
  const encoded = ['', 'a', 'ab'].flatMap((before) => {
    const bytes = Buffer.from(`${before}${marker}!`);
    return [bytes, bytes.toString('base64'), bytes.toString('hex'), gzipSync(bytes.toString('base64'))];
  });
  for (const content of encoded) expect([...findMarkers(content, [marker, 'zqothervalue']).keys()]).toEqual([marker]);
});

it.runIf(hasAge && hasEtcd && hasEtcdctl && hasReceivers)(
  'no file or message from a cluster with encrypted backups leaks a value, key name or secret',
  { timeout: 900_000 },
  async () => {
    const site = new MarkedSite(HOSTS);
    onTestFinished(() => site.close());
    await site.openPlain();
    const [metricsPort] = await freePorts(1);
    const san = `${site.mark('address', 'san')}.invalid`;
    await site.synod(`cluster create orders --hosts ${HOSTS[0]} --listen-metrics ${metricsPort} --tls-san ${san}`);
    await site.synod('backup test orders');
    const { backups } = JSON.parse(await site.synod('--json backup list orders')) as { backups: { name: string }[] };
    expect(backups[0]?.name).toMatch(/\.backup$/);
    await site.synod(`--state other host add ${HOSTS[0]} ${site.loginTo(HOSTS[0])}`);
    await site.synod(`--state other cluster adopt --host ${HOSTS[0]} --yes`);
    const { s3, proxy, receivers } = await plantInServices(site);
    // This backup and this console are from before the encryption.
    await site.synod(`backup save ${backups[0]?.name} --to first.backup`);
    await site.synod('--state other cluster backup orders --to other.backup');
    await plantInKeys(site);
    await plantInStandby(site);
    await site.synod('cluster export-keys orders --out ca.keys --passphrase-stdin', {
      stdin: site.mark('secret', 'passphrase'),
    });
    site.expectOnly([], 'the exported CA key', site.read('ca.keys'));

    const { endpoints } = await site.useAccess();
    const address = site.mark('address', 'node', new URL(endpoints[0] ?? '').hostname);
    const metrics = await fetch(`http://${address}:${metricsPort}/metrics`);
    site.expectOnly(['address', 'client'], 'the metrics', await metrics.text());
    writeFileSync(join(site.dir, 'drill.yaml'), 'name: quiet\nsteps:\n  - wait: 2 s\n');
    await site.synod('drill run drill.yaml --cluster orders --report drill.html --junit drill.xml --yes');
    await searchBackups(site, s3);
    await searchBundles(site);

    for (const file of ['drill.html', 'drill.xml']) site.expectOnly(['address', 'client'], file, site.read(file));
    const printed: [line: string, holds: MarkerKind[]][] = [
      ['incident explain --cluster orders --from 1h --markdown --details', ['address', 'client', 'key']],
      ['--json audit --limit 200', ['address', 'client', 'key']],
      ['history export --from 1h', ['address']],
      ['cluster file orders', ['address']],
      ['cluster file spare', ['address']],
      ['--json cluster status orders', ['address', 'client']],
      ['--json alert list orders', ['address']],
    ];
    for (const [line, holds] of printed) site.expectOnly(holds, line, await site.synod(line));
    site.expectOnly(['address', 'client', 'key'], 'the output of commands and console', site.output + site.consoleLog);

    expect(site.kindsIn(proxy.requests.map(({ head }) => head).join())).toContain('secret');
    site.expectOnly(['address', 'client'], 'the alerts', proxy.requests.map(({ body }) => body).join());
    for (const name of ['chat', 'beat', 'former']) {
      const heads = proxy.requests.flatMap(({ head }) => (head.includes(site.mark('address', name)) ? head : []));
      const own = new RegExp(`zq(${name}${name === 'chat' ? '|bearer' : ''})secret|"proxy-authorization":"[^"]*"`, 'g');
      site.expectOnly(['address'], `the requests to the receiver ${name}`, heads.join().replaceAll(own, ''));
    }
    site.expectOnly(['address', 'client'], 'the mails', receivers.mails.map((mail) => JSON.stringify(mail)).join());

    const filesIn = (pattern: string) =>
      globSync(pattern).filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() ?? false);
    for (const host of HOSTS) {
      const logs = filesIn(join(site.nodeDirOn(host), 'log/*'));
      site.expectOnly(
        ['address', 'client'],
        `the log on ${host}`,
        Buffer.concat(logs.map((path) => readFileSync(path))),
      );
    }
    const kept = filesIn(join(site.stateDir, '**/*'));
    expect.soft(kept.filter((path) => site.kindsIn(readFileSync(path)).includes('value'))).toEqual([]);
  },
);
