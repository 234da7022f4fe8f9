/**
 * The tab Data on a real node with 500,000 keys and 20,000 leases, of which half queue for locks. A
 * browser scrolls, searches and opens each view, while a client reads from that node.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Locator, Page } from 'playwright-core';
import { PutRequest, type RequestOp } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { launchBrowser, openTab } from '../../fixtures/console/browser.ts';
import type { LongFrame } from './measure-screens.ts';

const KEYS = 500_000;
const LEASES = 20_000;
const AT_ONCE = 125;
const IN_FLIGHT = 8;

export interface Visit {
  readonly name: string;
  /** From the click or key until its result was on the screen. null: it has no end. */
  readonly tookMs: number | null;
  readonly longFrames: readonly LongFrame[];
}

interface Demo {
  readonly url: string;
  readonly endpoints: readonly string[];
  readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>;
}

/** `readMs`: the times of a client's reads meanwhile, ascending. */
export async function measureData(): Promise<{ visits: Visit[]; readMs: number[] }> {
  const synod = startSynod(['--json', 'demo', '--headless', '--nodes', '1']);
  const browser = await launchBrowser();
  const clients: EtcdClient[] = [];
  try {
    const { url, endpoints, tls: files } = (await synod.firstObject) as unknown as Demo;
    const [ca = '', cert = '', key = ''] = [files.ca, files.cert, files.key].map((path) => readFileSync(path, 'utf8'));
    clients.push(
      ...endpoints.map((endpoint) => new EtcdClient({ endpoint: `https://${endpoint}`, tls: { ca, cert, key } })),
    );
    const [leader] = clients;
    if (leader === undefined) throw new Error('the demo has no node');
    await fill(leader);
    const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
    await page.addInitScript({ path: join(import.meta.dirname, 'page-watch.js') });
    await page.goto(url);
    await page.getByLabel('Light load').uncheck();
    await openTab(page, 'Access');
    const done = new AbortController();
    const reads = readUntil(leader, done.signal);
    const visits = await visit(page).finally(() => done.abort());
    return { visits, readMs: await reads };
  } finally {
    for (const client of clients) client.close();
    await browser.close();
    synod.process.kill('SIGINT');
    await synod.exited;
  }
}

async function fill(client: EtcdClient): Promise<void> {
  const put = (key: string, value: string, lease = 0n): RequestOp => ({
    request: {
      $case: 'requestPut',
      value: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), lease }),
    },
  });
  const numbers = (from: number) => Array.from({ length: AT_ONCE }, (_, at) => from + at);
  const write = (from: number) => {
    const success = numbers(from).map((at) => put(`orders/${String(at).padStart(6, '0')}`, `{"customer":"c${at}"}`));
    return client.txn({ compare: [], success, failure: [] });
  };
  for (let from = 0; from < KEYS - LEASES; from += IN_FLIGHT * AT_ONCE)
    await Promise.all(Array.from({ length: IN_FLIGHT }, (_, at) => write(from + at * AT_ONCE)));
  for (let from = 0; from < LEASES; from += AT_ONCE) {
    const leased = async (at: number) => {
      const lease = await client.grantLease(3600);
      return put(at % 2 === 0 ? `sessions/${at}` : `locks/job-${at % 5000}/${lease.toString(16)}`, '', lease);
    };
    await client.txn({ compare: [], success: await Promise.all(numbers(from).map(leased)), failure: [] });
  }
}

async function readUntil(client: EtcdClient, signal: AbortSignal): Promise<number[]> {
  const times: number[] = [];
  while (!signal.aborted) {
    const startedAtMs = performance.now();
    await client.get('orders/000001');
    times.push(performance.now() - startedAtMs);
    await sleep(20);
  }
  return times.sort((a, b) => a - b);
}

async function visit(page: Page): Promise<Visit[]> {
  const visits: Visit[] = [];
  const longFrames = (): Promise<LongFrame[]> => page.evaluate('synodBench.longFrames.splice(0)');
  const step = async (name: string, act: () => Promise<unknown>, shows?: { id: string; text: string }) => {
    const startedAtMs = performance.now();
    await act();
    if (shows) await page.evaluate(whenShown(shows));
    const tookMs = shows ? performance.now() - startedAtMs : null;
    await page.waitForTimeout(300);
    visits.push({ name, tookMs, longFrames: await longFrames() });
  };
  /** Playwright's search for the element runs in the page, and would be among the long frames. So it comes first. */
  const clickOn = async (target: Locator) => {
    const box = await target.boundingBox();
    if (box === null) throw new Error(`${target.toString()} is not on the screen`);
    await page.waitForTimeout(300);
    await longFrames();
    return () => page.mouse.click(box.x + box.width / 2, box.y + box.height / 2);
  };
  const view = (name: string) => clickOn(page.getByRole('button', { name, exact: true }));
  /** Four seconds at `rows` rows a frame. */
  const scroll = (id: string, rows: number) => () =>
    page.evaluate(`(async () => {
      for (const end = performance.now() + 4000; performance.now() < end; await new Promise(requestAnimationFrame))
        document.querySelector('[data-testid=${id}]').scrollBy(0, ${rows * 28});
    })()`);
  await page.waitForTimeout(2000);
  await step('open the tab', await clickOn(page.getByRole('link', { name: 'Data', exact: true })), {
    id: 'key-list',
    text: '480,000 keys',
  });
  await step('open a folder of 480,000 keys', () => page.getByTestId('key-prefix').fill('orders/'), {
    id: 'key-list',
    text: '000010',
  });
  await step('scroll through keys', scroll('key-list', 100));
  await page.getByLabel('Search values too').check();
  await step('search all keys and values', () => page.getByTestId('key-search').fill('c479999'), {
    id: 'key-list',
    text: '479999',
  });
  await step('add up sizes', await view('Sizes'), { id: 'key-sizes', text: '480,000 keys' });
  await step('open the leases', await view('Leases'), { id: 'lease-list', text: 'sessions/' });
  await step('scroll through leases', scroll('lease-list', 20));
  await step('open 2,500 locks', await view('Locks and elections'), { id: 'lock-list', text: 'locks/job-1' });
  await step('scroll through locks', scroll('lock-list', 10));
  return visits;
}

function whenShown({ id, text }: { id: string; text: string }): string {
  return `(async () => {
    const end = performance.now() + 30000;
    while (!document.querySelector('[data-testid=${id}]')?.textContent.includes('${text}')) {
      if (performance.now() > end) throw new Error('${id} never showed ${text}');
      await new Promise(requestAnimationFrame);
    }
  })()`;
}
