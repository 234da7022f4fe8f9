/** A webhook on this machine's end of the lab's network. It keeps the alerts that the nodes send. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import * as z from 'zod';

/** A node dates a power cut by the last sample that reached its disk. */
const DATING_MS = 10_000;

const bodySchema = z.object({
  alerts: z.array(
    z.object({
      status: z.enum(['firing', 'resolved']),
      fingerprint: z.string(),
      startsAt: z.string(),
      labels: z.object({ alertname: z.string(), severity: z.string() }),
    }),
  ),
});

export interface Page {
  readonly atUnixMs: number;
  readonly status: 'firing' | 'resolved';
  readonly name: string;
  /** These are missing in older records. */
  readonly fingerprint?: string;
  readonly sinceUnixMs?: number;
}

export class Pager {
  readonly #pages: Page[] = [];
  readonly #warnings: Page[] = [];
  readonly #server = createServer((request, response) => {
    void json(request).then(
      (body) => {
        for (const { status, labels, fingerprint, startsAt } of bodySchema.parse(body).alerts) {
          const kept = labels.severity === 'critical' ? this.#pages : this.#warnings;
          kept.push({
            atUnixMs: Date.now(),
            status,
            name: labels.alertname,
            fingerprint,
            sinceUnixMs: Date.parse(startsAt),
          });
        }
        response.end();
      },
      () => response.destroy(),
    );
  });

  /** Returns the webhook's URL. */
  async listen(address: string): Promise<string> {
    await once(this.#server.listen(0, address), 'listening');
    return `http://${address}:${(this.#server.address() as AddressInfo).port}/`;
  }

  /** Critical alerts, from the first one that fired or began since then. Earlier ones belong to an earlier incident. */
  since(fromUnixMs: number): Page[] {
    const first = this.#pages.findIndex(
      ({ atUnixMs, status, sinceUnixMs = 0 }) =>
        atUnixMs >= fromUnixMs && (status === 'firing' || sinceUnixMs >= fromUnixMs - DATING_MS),
    );
    return first < 0 ? [] : this.#pages.slice(first);
  }

  /** Names of the warnings that fired. */
  warningsSince(fromUnixMs: number): string[] {
    return this.#warnings.flatMap(({ atUnixMs, status, name }) =>
      atUnixMs >= fromUnixMs && status === 'firing' ? name : [],
    );
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
