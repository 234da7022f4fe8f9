/**
 * One round of faults in the kernel whose console, agents and nodes are killed at random moments. It is judged without
 * Synod: by nft's own listing, and by TLS handshakes between the hosts, which need packets of full size.
 */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import {
  canActInLayer,
  faultDescriptionOf,
  faultKinds,
  type FaultSettingName,
} from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { startEngine } from '../../fixtures/engine/engine-under-test.ts';
import { killWhen } from '../../fixtures/engine/kill-engine.ts';
import { until } from '../../fixtures/until.ts';
import type { LabHost } from '../../lab/host.ts';
import { NODE_ON_HOSTS } from '../../lab/host-files.ts';

const TTL_MS = 3000;
const PATIENCE_MS = 90_000;
const OWN_TABLES = /^table inet synod_.*?^}\n?/gms;
const harsh: Partial<Record<FaultSettingName, string>> = { loss: '60 %', bandwidth: '8 KiB/s', size: '200' };

/** One for each kind. */
export const packetSteps = faultKinds
  .filter((kind) => canActInLayer('kernel', kind))
  .map((kind) =>
    [`${kind}: any`, ...faultDescriptionOf(kind).settings.map((name) => `${name}: ${harsh[name]}`)].join(', '),
  );

/** A cluster in the place `system`, whose console is closed. */
export interface PacketSite {
  readonly hosts: readonly LabHost[];
  readonly stateDir: string;
  readonly resources: EngineResources;
  readonly cluster: string;
  /** Those for peers and for clients, of all nodes. */
  readonly ports: readonly Port[];
}

export interface Port {
  readonly host: string;
  readonly port: number;
}

const HANDSHAKES = `const [ports, ms] = JSON.parse(process.argv[1]);
Promise.all(ports.map((to) => new Promise((say) => {
  require("tls").connect({ ...to, rejectUnauthorized: false }, () => say("ok")).on("error", (error) => say(error.code));
  setTimeout(say, ms, "silent");
}))).then((all) => { console.log(all.join()); process.exit(); })`;

/** For each port: "ok", "silent", or the code of an error. */
export async function handshakes(from: LabHost, ports: readonly Port[], withinMs = 10_000): Promise<string[]> {
  return (await from.root(`${NODE_ON_HOSTS} -e '${HANDSHAKES}' '${JSON.stringify([ports, withinMs])}'`))
    .trim()
    .split(',');
}

/** Its rules, and Synod's notes of them. */
export async function tracesOn(host: LabHost): Promise<string> {
  return (await host.root(`nft list ruleset; find /run -maxdepth 1 -name 'synod_packets*'`)).trim();
}

/** Throws if a promise is broken. Returns how many tables outlived the console, and the packets that they had stopped. */
export async function packetRound(site: PacketSite, step: string, random: Random) {
  const { hosts, stateDir, resources, ports } = site;
  const onAll = (command: string) => Promise.all(hosts.map((host) => host.root(command)));
  const traces = () => Promise.all(hosts.map(tracesOn));
  await onAll(
    `nft 'table inet foreign { counter hits { }; chain input { type filter hook input priority -10; tcp dport 9 drop; }; }'`,
  );
  const before = await traces();

  await killDuring(site, [step, random.pick(packetSteps)], random);
  await until(
    'no agent and no nft',
    async () => (await onAll(`${AGENTS}; pgrep -x nft || :`)).join('').trim() === '',
    PATIENCE_MS,
  );
  // No lease began after this, so each has run out by then. The kernel counts in ticks.
  await delay(TTL_MS + 50);
  const expired = await onAll('nft list ruleset');
  const tables: string[] = expired.join('').match(OWN_TABLES) ?? [];
  for (const table of tables) assert.doesNotMatch(table, /elements/, 'a lease has outlived its deadline');
  const allPass = async () =>
    (await Promise.all(hosts.map((host) => handshakes(host, ports)))).flat().every((one) => one === 'ok');
  await until('each host reaches each port', allPass, PATIENCE_MS);
  for (const table of (await onAll('nft list ruleset')).join('').match(OWN_TABLES) ?? [])
    assert.ok(tables.includes(table), `a packet was stopped after the deadline: ${table}`);
  assert.deepEqual(
    expired.map((rules) => rules.replace(OWN_TABLES, '').trim()),
    before,
    'foreign rules have changed',
  );

  let health: string | undefined;
  const { engine, client } = await startEngine(stateDir, resources);
  try {
    await until('nothing is left', async () => (await traces()).join() === before.join(), PATIENCE_MS);
    const isWhole = async () =>
      (await client.fleet.get()).clusters.every(({ quorum, nodes }) => quorum.working === nodes.length);
    await until('all nodes work', isWhole, PATIENCE_MS);
    health = (await client.fleet.get()).clusters[0]?.health.detail;
  } finally {
    await engine.close();
  }
  await onAll('nft delete table inet foreign');
  const packets = tables.reduce((sum, table) => sum + Number(/packets (\d+)/.exec(table)?.[1]), 0);
  return { tables: tables.length, packets, health };
}

/** Prints their ids. A host of the lab sees only its own processes. */
const AGENTS = `pgrep -f '^[^ ]*node .*synod-node.cjs agent' || :`;

async function killDuring(site: PacketSite, steps: readonly string[], random: Random): Promise<void> {
  const faults = steps.map((step) => `{${step}, for: ${TTL_MS} ms}`);
  const text = `name: killed\nsteps: [{repeat: 10, steps: [${faults.join(', ')}, {wait: 300 ms}, {heal: all}]}]`;
  // Early moments are drawn more often, because injections are under way then.
  const moment = () => delay(2500 * random.next() ** 2);
  const kills: Promise<unknown>[] = [];
  await killWhen({ ...site, work: ['drill', site.cluster, text] }, async () => {
    const hasBegun = async () => (await Promise.all(site.hosts.map(tracesOn))).join().includes('synod_');
    await until('the first fault', hasBegun, PATIENCE_MS);
    for (const host of site.hosts) {
      kills.push(moment().then(() => host.tryRoot(`kill -KILL $(${AGENTS})`)));
      if (random.chance(0.5))
        kills.push(moment().then(() => host.tryRoot(`systemctl kill --signal KILL 'synod-n-*.service'`)));
    }
    await moment();
  });
  await Promise.all(kills);
}
