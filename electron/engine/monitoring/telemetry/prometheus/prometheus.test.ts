import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { promQlOf, prometheusHistory } from './prometheus-history.ts';
import { PrometheusServer } from './server.ts';

/** Tests wrong answers. test/system/node/metrics.test.ts asks a real Prometheus server. */
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

async function answering(body: string, status = 200): Promise<string> {
  const server = createServer((_, response) => response.writeHead(status).end(body));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closing.push(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const addressOf = (hostId: string) => (hostId === 'h-aaaaaaaa' ? '192.0.2.11' : null);
const context = { windowSeconds: 60, addressOf };

describe('generated PromQL expressions', () => {
  it('name the node by its id and the host by its address, whatever the port', () => {
    expect(promQlOf('n-aaaaaaaa/decidedUpTo', context)).toBe(
      'max(etcd_server_proposals_committed_total and on (job, instance) synod_node_info{node_id="n-aaaaaaaa"})',
    );
    expect(promQlOf('h-aaaaaaaa/load1', context)).toBe(
      'max(node_load1{instance=~"\\\\[?192\\\\.0\\\\.2\\\\.11\\\\]?(:\\\\d+)?"})',
    );
    // Same as in the console: waiting for a disk does not count as busy.
    expect(promQlOf('h-aaaaaaaa/cpuRatio', context)).toContain('mode=~"idle|iowait"');
    expect(promQlOf('h-aaaaaaaa:/srv/data/usedRatio', context)).toContain('mountpoint="/srv/data"');
  });

  it('do not exist for a metric that Prometheus lacks, or for a removed host', () => {
    expect(promQlOf('h-aaaaaaaa/clockOffsetMs', context)).toBeNull();
    expect(promQlOf('h-bbbbbbbb/load1', context)).toBeNull();
    expect(promQlOf('c-aaaaaaaa/leader', context)).toBeNull();
  });
});

describe('metric history that is read from Prometheus', () => {
  const question = {
    fromUnixMs: 1_000_000,
    toUnixMs: 1_600_000,
    maxPoints: 61,
    mean: false,
    source: 'prometheus',
  } as const;

  it('keeps gaps, drops NaN values, and names the metrics that Prometheus lacks', async () => {
    const range = async () =>
      new Map([
        [1000, 1],
        [1010, Number.NaN],
        [1030, 4],
      ]);
    const keys = ['h-aaaaaaaa/load1', 'h-aaaaaaaa/clockOffsetMs'];
    const batch = await prometheusHistory({ range }, { ...question, keys }, addressOf);
    expect(batch.atUnixMs).toHaveLength(61);
    expect(batch.series['h-aaaaaaaa/load1']?.slice(0, 4)).toEqual([1, null, null, 4]);
    expect(batch.series['h-aaaaaaaa/clockOffsetMs']?.every((value) => value === null)).toBe(true);
    expect(batch).toMatchObject({ source: 'prometheus', notice: expect.stringContaining('clockOffsetMs') as string });
  });
});

describe('a Prometheus server', () => {
  it.each([
    ['<html>not found</html>', 404, /cannot be queried/],
    ['{"status":"success","data":{}}', 200, /its response is not in the Prometheus format/],
    ['{"status":"error","errorType":"bad_data","error":"parse error"}', 400, /it returned the error: parse error/],
  ])('that answers %s is reported as a failure', async (body, status, message) => {
    const url = await answering(body, status);
    await expect(new PrometheusServer(url).version()).rejects.toMatchObject({
      message: expect.stringMatching(message) as string,
      failure: { kind: 'prometheusFailed', command: 'GET /api/v1/status/buildinfo' },
    });
  });

  it('that cannot be reached is reported with its address', async () => {
    const server = new PrometheusServer('http://127.0.0.1:1');
    await expect(server.version()).rejects.toMatchObject({ failure: { host: '127.0.0.1:1' } });
  });
});
