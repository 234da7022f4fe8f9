/** Runs each kind of drill probe once, against the test's own server and commands. */
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runAppProbe } from '../../../electron/engine/drills/application/ask.ts';
import { parseDrill } from '../../../electron/engine/drills/file/drill-file.ts';
import { until } from '../../fixtures/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'sy-'));
/** The path is the status of the answer. A query for Prometheus lists the values of its answer. */
const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://here');
  const values = searchParams.get('query')?.split(' ').slice(1);
  const data = { resultType: 'vector', result: values?.map((value) => ({ metric: {}, value: [1, value] })) };
  if (values) response.end(JSON.stringify({ status: 'success', data }));
  else if (pathname === '/stalls') response.write('half');
  else response.writeHead(Number(pathname.slice(1)), { location: '/200' }).end('ready');
});
let here = '';

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  here = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

async function answerTo(entries: string, stopped = new AbortController().signal): Promise<string> {
  const patience = entries.includes('timeout') ? '' : ', timeout: 50 s';
  const [probe] = parseDrill(
    `name: a\nsteps: [{wait: 1 s}]\nprobes: [{name: a, ${entries.replace('HERE', here)}${patience}}]`,
    'a',
  ).probes;
  const parts = { folder, prometheusUrl: `http://${here}`, connectTo: () => Promise.reject(new Error('lost')) };
  const answer = probe && (await runAppProbe(probe, parts, stopped));
  return `${answer?.state} ${answer?.detail}`.trim();
}

it.each([
  ['http: "http://HERE/200", contains: ready', 'good'],
  ['http: "http://HERE/200", contains: primary', 'bad the response does not contain "primary"'],
  ['http: "http://HERE/302"', 'bad status 302'],
  ['http: "http://HERE/503", status: 503', 'good'],
  ['http: "http://HERE/stalls", timeout: 100 ms', 'bad no response within 100 ms'],
  ['tcp: "HERE"', 'good'],
  ['run: "echo yes; exit 3", exit code: 3, contains: yes', 'good'],
  ['run: "echo read-only >&2; exit 1"', 'bad exit code 1: read-only'],
  ['run: "sleep 100 &"', 'good'],
  ['run: sleep 100, timeout: 100 ms', 'bad no response within 100 ms'],
  ['run: true, on: db1', 'unknown SSH to db1: lost'],
  ['promql: is 1 2, at least: 1, at most: 2', 'good'],
  ['promql: is 1 0, at least: 1', 'bad the value is 0'],
  ['promql: is +Inf, at most: 1', 'bad the value is Infinity'],
  ['promql: is NaN, at most: 1', 'unknown the query returned no value'],
  ['promql: is, at most: 1', 'unknown the query returned no value'],
])("the result of the drill's health check {%s} is: %s", async (entries, answer) => {
  expect(await answerTo(entries)).toBe(answer);
});

it('stopping a fault drill kills the child processes of its health check command', async () => {
  const stop = new AbortController();
  const asking = answerTo('run: "sleep 500 & echo $! > pid; wait"', stop.signal);
  const pid = await until('the child', () => Number(readFileSync(join(folder, 'pid'), 'utf8')) || false);
  stop.abort();
  await asking;
  await until('its end', () => !existsSync(`/proc/${pid}/fd/0`));
});

it("a fault drill's application check fails if the application is down, but is unknown if the Prometheus that it queries is down", async () => {
  server.closeAllConnections();
  await once(server.close(), 'close');
  expect(await answerTo('tcp: "HERE"')).toMatch(/^bad .*ECONNREFUSED/);
  expect(await answerTo('promql: is 1, at least: 1')).toMatch(/^unknown /);
});
