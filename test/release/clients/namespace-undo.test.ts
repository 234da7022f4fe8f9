/** The runbook brings back a namespace that Kubernetes' own controller has emptied, after the API server has compacted twice. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { sectionsOf } from '../../fixtures/runbooks/page.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import { skipWithout, WAIT_MS } from './client-site.ts';
import { startApiServer } from './kube-apiserver.ts';

const NAMESPACES = '/api/v1/namespaces';
const WRITE_EVERY_MS = 250;
const labels = { app: 'web' };
const pod = { containers: [{ name: 'web', image: 'web' }] };
/** Services and custom resources have longer keys than the others. */
const kinds: Readonly<Record<string, object>> = {
  '/api/v1/namespaces/shop/configmaps': { data: { color: 'red' } },
  '/api/v1/namespaces/shop/secrets': { stringData: { color: 'blue' } },
  '/api/v1/namespaces/shop/pods': { spec: pod },
  '/api/v1/namespaces/shop/services': { spec: { ports: [{ port: 80 }] } },
  '/apis/apps/v1/namespaces/shop/deployments': {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  },
  '/apis/example.test/v1/namespaces/shop/carts': { apiVersion: 'example.test/v1', kind: 'Cart' },
};
const cartDefinition = {
  metadata: { name: 'carts.example.test' },
  spec: {
    group: 'example.test',
    scope: 'Namespaced',
    names: { plural: 'carts', kind: 'Cart' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};

async function createArchivedCluster(site: Site) {
  await site.open();
  await site.succeeds('synod cluster create orders --hosts db1,db2,db3 --watch-progress 5s --auto-compaction off');
  const identity = await generateX25519Identity();
  writeFileSync(join(site.dir, 'age.key'), identity, { mode: 0o600 });
  mkdirSync(join(site.dir, 'archive'));
  await site.succeeds(
    `synod backup configure orders --to ${site.dir}/archive --encrypt-to ${await identityToRecipient(identity)}`,
  );
  await site.succeeds('synod backup test orders');
  const { endpoints, tls } = await site.useAccess();
  const read = (path: string) => readFileSync(path, 'utf8');
  return {
    files: { 'ca.pem': read(tls.ca), 'client.pem': read(tls.cert), 'client.key': read(tls.key) },
    endpoints: async () => endpoints.map((endpoint) => new URL(endpoint).host),
  };
}

test('undoing the deletions from the key history restores a deleted Kubernetes namespace of 150 objects, and writes no other key', {
  timeout: 600_000,
}, async (context) => {
  skipWithout('kube-apiserver', context);
  const site = new Site();
  context.onTestFinished(() => site.close(), WAIT_MS);
  const options = '--etcd-compaction-interval=10s --disable-admission-plugins=ServiceAccount';
  const { api, site: kube } = await startApiServer(await createArchivedCluster(site), context, options);
  kube.start(
    'kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false --controllers=namespace,garbagecollector',
  );
  const etcd = await site.newClient();
  context.onTestFinished(() => etcd.close());
  const create = (path: string, name: string, body = {}) =>
    api.call(`POST ${path}`, [201, 409], { metadata: { name }, ...body });
  const deleteNamespace = async (name: string) => {
    await api.call(`DELETE ${NAMESPACES}/${name}`, [200]);
    await api.call(`GET ${NAMESPACES}/${name}`, [404]);
  };
  const objects = async () => {
    const lists = await Promise.all(Object.keys(kinds).map(api.get));
    return lists.flatMap(({ items }) =>
      items.map((one) => ({ ...one, metadata: { ...one.metadata, resourceVersion: '' } })),
    );
  };

  await api.call('POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions', [201, 409], cartDefinition);
  for (const name of ['shop', 'shop2', 'canary']) await create(NAMESPACES, name);
  for (const [path, body] of Object.entries(kinds))
    for (let at = 0; at < 25; at++) await create(path, `object-${at}`, body);
  const before = await objects();
  expect(before).toHaveLength(150);
  // The list shows whole seconds, and the objects must be older than the second of the deletion.
  const createdAtUnixMs = Date.now();
  await until('the next second', () => Date.now() > createdAtUnixMs + 1000);

  const writer = { count: 0, isStopped: false };
  context.onTestFinished(() => void (writer.isStopped = true));
  const writing = (async () => {
    for (; !writer.isStopped; await pause(WRITE_EVERY_MS))
      await create(`${NAMESPACES}/shop2/configmaps`, `later-${writer.count++}`);
  })();
  await deleteNamespace('shop');
  expect(await objects()).toEqual([]);
  const key = Buffer.from('x');
  for (const which of ['first', 'second']) {
    const revision = (await etcd.range({ key })).header?.revision ?? 0n;
    await expect
      .poll(() => etcd.range({ key, revision }).catch((error: unknown) => error), {
        timeout: WAIT_MS,
        interval: 500,
        message: `the ${which} compaction`,
      })
      .toMatchObject({ refusal: 'compacted' });
  }

  const recipe = sectionsOf('keys-deleted').find(({ heading }) => heading === 'If a Kubernetes namespace was deleted');
  const [find = '', undo = '', ...more] = recipe?.commands.map(({ line }) => `${line} --identity age.key`) ?? [];
  expect(more).toEqual([]);
  const listed = await site.succeeds(find);
  // The oldest line created the namespace, and the one above it marked it as Terminating.
  const time = listed.match(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g)?.at(-2);
  const typed = undo.replace(/--to '.*?'/, `--to '${time}'`);
  const { said: undone } = await site.run(typed);
  expect(undone, listed).toContain('151 keys recreated');
  expect(undone).toContain('The earlier values come from the archived log.');
  // Events have leases.
  for (const line of undone.match(/Skipped: .*/g) ?? []) expect(line).not.toMatch(/\/registry\/(?!events\/)/);
  const revision = /--revision (\d+) /.exec(undone)?.[1];
  const written = await site.succeeds(`synod --json kv changes --revision ${revision} --count 1 --identity age.key`);
  expect(JSON.parse(written)).toMatchObject({ changes: [{ puts: 151, deletes: 0 }] });

  // The controller handles namespaces in order, so by now it would have emptied a restored one again.
  await deleteNamespace('canary');
  writer.isStopped = true;
  await writing;
  expect(await api.get(`${NAMESPACES}/shop`)).toMatchObject({ status: { phase: 'Active' } });
  expect(await objects()).toEqual(before);
  expect((await api.get(`${NAMESPACES}/shop2/configmaps`)).items).toHaveLength(writer.count);
  await create(`${NAMESPACES}/shop/configmaps`, 'after-the-undo');

  // The runbook warns of --deletions, and says how to recover from it.
  await deleteNamespace('shop');
  expect(await site.succeeds(`${typed} --deletions`)).toContain('recreated');
  await api.call(`GET ${NAMESPACES}/shop`, [404]);
  await site.succeeds(typed);
  expect(await objects()).toEqual(before);
});
