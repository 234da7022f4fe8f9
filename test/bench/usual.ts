/**
 * `npm run bench -- usual [--checkout DIR] [--keys 1000000] [--rounds 3]`: the ten most usual commands, and the opening of
 * each screen, on a node with 10 keys and then with many. A console runs, and the commands are those of the npm package.
 * Prints medians as JSON. A screen is open once it shows nothing that is still loading, and no call to the engine waits.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Browser } from 'playwright-core';
import { dataTabViews } from '../../app/route/data-places.ts';
import { clusterTabs, hostTabs } from '../../app/route/route.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { root } from '../fixtures/built.ts';
import { startSynod } from '../fixtures/cli/synod.ts';
import { launchBrowser } from '../fixtures/console/browser.ts';
import { run as runProgram } from '../lab/command.ts';
import { type Installation, install, run } from './commands.ts';
import { accessSchema } from './far/ledger.ts';
import { Operator } from './far/operator.ts';
import { median } from './node/figures.ts';
import { parseCount } from './options.ts';

const FEW_KEYS = 10;
const VALUE_BYTES = '100';
/** `N` is replaced by a number that was not used before. */
const COMMANDS = [
  'status',
  'kv get few/0',
  'kv put new/N v',
  'kv list',
  'kv changes',
  'kv find few/9',
  'kv sizes',
  'lease list',
  'host list',
  'incident list',
];

/** Counts the calls without a response. Each message of the RPC library has its call's `i`; `t` marks other types. */
const COUNT_CALLS = `{
  const { send } = WebSocket.prototype;
  const waiting = (window.waitingCalls = new Set());
  const sockets = new WeakSet();
  const parsed = (data) => { try { return JSON.parse(data); } catch { return {}; } };
  WebSocket.prototype.send = function (data) {
    if (!sockets.has(this)) this.addEventListener('message', (event) => waiting.delete(parsed(event.data).i));
    sockets.add(this);
    const { i, t } = parsed(data);
    if (i !== undefined) waiting[t === undefined ? 'add' : 'delete'](i);
    return send.call(this, data);
  };
}`;

/** Returns the time until the first of ten frames in a row in which nothing was loading. */
const openScreen = (hash: string) => `(async () => {
  const began = performance.now();
  location.hash = '${hash}';
  let [calm, since] = [0, 0];
  while (calm < 10 && performance.now() - began < 60000) {
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const isLoading = waitingCalls.size > 0 || document.querySelector('output .animate-spin') || /(Loading|Reading)[^.]{0,40}…/.test(document.body.textContent);
    calm = isLoading ? 0 : calm + 1;
    if (calm <= 1) since = performance.now();
  }
  return since - began;
})()`;

const print = (row: object) => process.stdout.write(`${JSON.stringify(row)}\n`);
const text = (usual: string) => ({ type: 'string', default: usual }) as const;

export async function benchUsual(args: readonly string[]): Promise<void> {
  const options = { checkout: text(root), keys: text('1000000'), rounds: text('3') };
  const { values } = parseArgs({ args: [...args], options });
  const [keys, rounds] = [parseCount('keys', values.keys), parseCount('rounds', values.rounds)];
  await using ending = new AsyncDisposableStack();
  const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'usual-'))).path;
  const synod = install(resolve(values.checkout), folder);
  const operator = new Operator(synod.state, synod.launcher);
  await operator.run(['lab', 'up', '--hosts', '1']);
  ending.defer(async () => void (await operator.run(['lab', 'down', '--yes'])));
  await operator.run(['cluster', 'create', 'c', '--hosts', 'host-1']);
  const serve = () => startSynod(['--state', synod.state, '--json', 'serve'], {}, synod.launcher);
  const running = ending.adopt(serve(), async (one) => void (one.process.kill() && (await one.exited)));
  await running.firstObject;
  for (let at = 0; at < FEW_KEYS; at++) await run(synod, `kv put few/${at} v`);
  const { endpoints, tls } = accessSchema.parse(await operator.run(['cluster', 'access', 'c']));
  const { clusters } = (await operator.run(['status'])) as { clusters: ClusterView[] };
  const screens = clusters.flatMap(screensOf);
  const browser = ending.adopt(await launchBrowser(), (one) => one.close());
  for (const count of [FEW_KEYS, keys]) {
    const fill = [join(import.meta.dirname, 'far/fill.ts'), String(count), VALUE_BYTES, endpoints.join()];
    if (count > FEW_KEYS)
      await runProgram([process.execPath, ...fill, tls.ca, tls.cert, tls.key], { timeoutMs: 3_600_000 });
    await timeCommands(synod, { keys: count, rounds });
    const { url } = await operator.run(['serve']);
    await timeScreens(browser, String(url), { screens, keys: count });
  }
}

function screensOf({ clusterId, nodes }: ClusterView): string[] {
  return [
    ...clusterTabs.map((tab) => `#/cluster/${clusterId}/${tab}`),
    ...dataTabViews.slice(1).map(({ value }) => `#/cluster/${clusterId}/data?view=${value}`),
    ...hostTabs.map((tab) => `#/host/${nodes[0]?.hostId}/${tab}`),
    ...['incidents', 'audit', 'settings', 'fleet'].map((screen) => `#/${screen}`),
  ];
}

/** An additional first round fills the caches, and does not count. */
async function timeCommands(synod: Installation, { keys, rounds }: { keys: number; rounds: number }): Promise<void> {
  const empty = { ...synod, launcher: '--eval=0' };
  for (const line of ['--', ...COMMANDS]) {
    const runs: Awaited<ReturnType<typeof run>>[] = [];
    while (runs.length <= rounds)
      runs.push(await run(line === '--' ? empty : synod, line.replace('N', `${keys}-${runs.length}`)));
    const middle = (figure: 'cpuMs' | 'elapsedMs') => Math.round(median(runs.slice(1).map((one) => one[figure])));
    print({
      keys,
      command: line === '--' ? 'an empty program' : line,
      cpuMs: middle('cpuMs'),
      ms: middle('elapsedMs'),
    });
  }
}

/** Opens each screen once, in a new page, because a second visit finds its data in the page. */
async function timeScreens(browser: Browser, url: string, { screens, keys }: { screens: string[]; keys: number }) {
  await using page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  await page.addInitScript(COUNT_CALLS);
  await page.goto(url);
  await page.getByTestId('cluster-card').first().waitFor();
  for (const screen of screens)
    print({ keys, screen, ms: Math.round(await page.evaluate<number>(openScreen(screen))) });
}
