/**
 * `npm run screenshots:emergencies -- [FOLDER]`: makes six emergencies on three hosts of the lab, from outside of Synod, and
 * takes a picture of the console in each. Needs root. Somebody who sees only 1.png to 6.png should be able to say what is
 * wrong, where, and what to do. The answers are in FOLDER.key, and the tab Nodes and the incident's page in FOLDER.more.
 */
import { randomInt } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Diagnosis } from '../../../electron/contract/model/diagnoses.ts';
import { clientApiLeafRequest, issueCertificate } from '../../../electron/engine/state/certificates/certificates.ts';
import { serveConsole } from '../../../electron/serve/serve.ts';
import { Testbed } from '../../long/trials/incidents/testbed.ts';
import { clientTroubles } from '../../long/trials/incidents/troubles/clients.ts';
import { diskTroubles } from '../../long/trials/incidents/troubles/disks.ts';
import { networkTroubles } from '../../long/trials/incidents/troubles/network.ts';
import {
  type Heal,
  healsItself,
  type Setting,
  signal,
  type Trouble,
} from '../../long/trials/incidents/troubles/trouble.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { until } from '../../fixtures/until.ts';
import { launchBrowser, openConsole } from '../../fixtures/console/browser.ts';
import { startWrites } from '../../fixtures/console/writes.ts';

const SIX_YEARS_MS = 6 * 366 * 86_400_000;

interface Emergency {
  readonly kind: Diagnosis['kind'];
  readonly answer: (setting: Setting) => string;
  readonly trouble: Pick<Trouble, 'prepare' | 'make'>;
}

const at = (...nodes: readonly Setting['node'][]) =>
  nodes.map(({ name, host }) => `${name} on ${host.name}`).join(', ');

/** In an order in which each leaves the cluster fit for the next. */
const emergencies: readonly Emergency[] = [
  {
    kind: 'diskSlow',
    answer: ({ node }) => `slow disk; ${at(node)}; mend the disk or move the node`,
    trouble: diskTroubles.slowDisk,
  },
  {
    kind: 'frozen',
    answer: ({ others }) => `frozen majority; ${at(...others)}; restart them`,
    trouble: { make: freezeOthers },
  },
  {
    kind: 'portBlocked',
    answer: ({ node }) => `blocked client port; ${at(node)}; open it in the firewall`,
    trouble: networkTroubles.clientPort,
  },
  {
    kind: 'quotaReached',
    answer: () => 'quota; all nodes; raise it, or delete keys and compact',
    trouble: clientTroubles.quota,
  },
  {
    kind: 'diskFull',
    answer: ({ node }) => `full disk; ${at(node)}; free space or move the node`,
    trouble: diskTroubles.fullDisk,
  },
  {
    kind: 'certificatesExpired',
    answer: () => 'expired certificates; all nodes; replace them',
    trouble: { make: expire },
  },
];

async function freezeOthers({ others }: Setting): Promise<Heal> {
  await Promise.all(others.map((node) => signal(node, 'STOP')));
  // The watchdog of systemd may have ended them by then.
  return () => Promise.allSettled(others.map((node) => signal(node, 'CONT')));
}

/** Nodes load their certificates while they run. */
async function expire({ testbed }: Setting): Promise<Heal> {
  for (const { nodeId, host } of testbed.nodes) {
    const { tlsDir } = hostPaths('system').node(nodeId);
    const pair = await issueCertificate(
      testbed.authority,
      clientApiLeafRequest(nodeId, host.address),
      Date.now() - SIX_YEARS_MS,
    );
    await host.root(`cat > ${tlsDir}/client.key`, { input: pair.key });
    await host.root(`cat > ${tlsDir}/client.pem`, { input: pair.certificate });
  }
  return healsItself;
}

const folder = resolve(process.argv[2] ?? join(root, 'dist/emergencies'));
for (const path of [folder, `${folder}.more`]) mkdirSync(path, { recursive: true });
writeFileSync(`${folder}.key`, '');
const numbers = emergencies.map((_, index) => index + 1);

await using ending = new AsyncDisposableStack();
const testbed = ending.adopt(await Testbed.start(), (one) => one.down());
const client = await testbed.console();
const served = { engine: await testbed.engine(), appDir: join(root, 'dist/app'), port: 0, command: 'synod serve' };
const server = ending.adopt(await serveConsole(served), (one) => one.close());
const browser = ending.use(await launchBrowser());
const { page } = await openConsole(browser, server.newUrl(), { colorScheme: 'dark', width: 1280, height: 800 });
page.setDefaultTimeout(60_000);
await page.getByTestId('cluster-card').waitFor();
const show = (address: string) => page.evaluate(`location.hash = '#/${address}'`);
const picture = (path: string) => page.screenshot({ path, animations: 'disabled' });
const diagnosed = async () => (await client.fleet.get()).clusters[0]?.diagnoses?.map(({ kind }) => kind) ?? [];
await testbed.whole();
ending.adopt(startWrites({ endpoints: testbed.nodes.map(({ endpoint }) => endpoint), tls: testbed.access }), (one) =>
  one.stop(),
);

for (const [index, { kind, answer, trouble }] of emergencies.entries()) {
  // A screen without charts leaves the processors to the nodes.
  await show('settings');
  await until('the cluster is well', async () => (await diagnosed()).length === 0, 60_000);
  const node = testbed.nodes[(index + 1) % testbed.nodes.length] as Setting['node'];
  const setting = { testbed, node, others: testbed.nodes.filter((one) => one !== node), random: new Random(index + 1) };
  await trouble.prepare?.(setting);
  const heal = await trouble.make(setting);
  await until(`the diagnosis ${kind}`, async () => (await diagnosed()).includes(kind), 60_000);
  await page.waitForTimeout(4000);
  await show(`cluster/${testbed.clusterId}/overview`);
  await page.getByTestId('charts').waitFor();
  await page.waitForTimeout(2000);
  const [number] = numbers.splice(randomInt(numbers.length), 1);
  await picture(join(folder, `${number}.png`));
  appendFileSync(`${folder}.key`, `${number}.png: ${answer(setting)}\n`);
  await show(`cluster/${testbed.clusterId}/nodes`);
  await page.getByTestId('members-card').waitFor();
  await picture(join(`${folder}.more`, `${kind}-nodes.png`));
  const incident = page.getByTestId('status-incident');
  if (kind !== 'certificatesExpired' && (await incident.count()) > 0) {
    await incident.click();
    await page.getByTestId('cause-sentence').or(page.getByTestId('host-answer')).waitFor();
    await page.waitForTimeout(1500);
    await picture(join(`${folder}.more`, `${kind}-incident.png`));
  }
  await heal();
}
