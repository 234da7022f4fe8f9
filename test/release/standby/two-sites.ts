/** The hosts of `orders` and `orders-b` behind one HAProxy, their clients, and what must hold after every step. */
import { setTimeout as pause } from 'node:timers/promises';
import { expect, type TestContext } from 'vitest';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import { CURRENT, serviceChecks } from '../../system/standby/service.ts';
import { awaitStatus, metricOf, REVISION } from '../../system/standby/source.ts';
import { documentedBalancer, programsIn, WAIT_MS } from '../clients/client-site.ts';
import { HAPROXY } from '../site/data-centre.ts';
import { Applications, PASSWORD_USER } from './applications.ts';
import { type Identity, isAdmitted, putAs, type TlsFiles } from './gateway.ts';

export const FIRST = ['db1', 'db2', 'db3'];
export const SECOND = ['db4', 'db5', 'db6'];
export const SPARE = ['db7', 'db8', 'db9'];
export const METRICS_PORT = 2381;
const HOSTS = [...FIRST, ...SECOND, ...SPARE];
const STRAY_EVERY_MS = 250;

type Side = 'orders' | 'orders-b';

export class TwoSites {
  readonly site = new Site(HOSTS);
  readonly hosts: Record<Side, string[]> = { orders: [...FIRST], 'orders-b': [...SECOND] };
  /** Whom the service must admit, and whom it must refuse. */
  readonly admitted = new Map<string, Identity>();
  readonly refused = new Map<string, Identity>();
  readonly applications: Applications;
  /** The load balancer's endpoint. */
  readonly balancer: string;
  readonly #programs: ReturnType<typeof programsIn>;
  /** The writes that a disaster may have taken. */
  readonly #mayBeLost = new Set<string>();
  readonly #transcript: string[] = [];
  readonly #end = new AbortController();

  /** If the test fails, the commands and their output are shown. */
  static async create(context: TestContext): Promise<TwoSites> {
    const [port = 0] = await freePorts(1);
    return new TwoSites(context, port);
  }

  private constructor(context: TestContext, port: number) {
    this.balancer = `https://localhost:${port}`;
    this.#programs = programsIn(this.site.dir, context);
    this.applications = new Applications(this.#programs, this.balancer);
    context.onTestFailed(() => void process.stderr.write(`${this.#transcript.join('\n')}\n`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.applications.stop('SIGKILL');
    await this.site.close();
  }

  /** Returns the output in one line. */
  readonly synod = (line: string): Promise<string> =>
    this.#noting(`synod ${line}`, () => serviceChecks(this.site).synod(line));

  awaitCurrent(standby: Side): Promise<string> {
    return this.#noting(`the status of ${standby}`, () => awaitStatus(this.site, standby, CURRENT));
  }

  /** It lists all hosts from the start, so it is never reloaded. */
  startBalancer(): void {
    const servers = HOSTS.map((host) => ({ endpoint: this.#endpointOn(host), healthPort: METRICS_PORT }));
    this.#programs.write('haproxy.cfg', documentedBalancer(`127.0.0.1:${new URL(this.balancer).port}`, servers));
    this.#programs.start(`${HAPROXY} -db -f haproxy.cfg`);
    void this.#writeToEveryNode();
  }

  /** Restarts them if they run. */
  async startApplications(files: TlsFiles): Promise<void> {
    this.admitted.set('a certificate', files).set('a password', { ca: files.ca, login: PASSWORD_USER });
    this.refused.set('no credentials', { ca: files.ca });
    await this.applications.stop('SIGINT');
    this.applications.start(files);
  }

  /** Cuts the power of `orders` under load. Only the writes after the standby's last known revision may be lost. */
  async loseSource(): Promise<void> {
    const { acknowledged } = this.applications;
    const standby = this.#endpointOn(this.hosts['orders-b'][0] ?? '');
    const safe = acknowledged.length;
    const { revision } = await until('a revision', () => this.applications.read(), WAIT_MS);
    await until('the standby', async () => (await metricOf(standby, METRICS_PORT, REVISION)) >= revision, WAIT_MS);
    await Promise.all(this.hosts.orders.map((host) => this.site.cutPower(host)));
    for (const key of acknowledged.slice(safe)) this.#mayBeLost.add(key);
  }

  /** Only `serving` takes writes, and only from the admitted clients. The applications work, and have lost nothing. */
  async check(step: string, serving: Side): Promise<void> {
    await this.#noting(`the check after ${step}`, async () => {
      await this.#checkAdmission(serving);
      return this.#checkApplications();
    });
  }

  async #checkAdmission(serving: Side): Promise<void> {
    const open = [...this.hosts[serving].map((host) => this.#endpointOn(host)), this.balancer];
    const closed = HOSTS.map((host) => this.#endpointOn(host)).filter((endpoint) => !open.includes(endpoint));
    const pairsOf = (endpoints: string[], identities: Map<string, Identity>) =>
      endpoints.flatMap((endpoint) =>
        Array.from(identities, ([name, identity]) => ({ title: `${name} at ${endpoint}`, identity, endpoint })),
      );
    for (const { title, identity, endpoint } of pairsOf(open, this.admitted))
      await until(title, () => putAs(identity, endpoint, 'app/probe').then(() => true), WAIT_MS);
    const all = new Map([...this.admitted, ...this.refused]);
    for (const { title, identity, endpoint } of [...pairsOf(open, this.refused), ...pairsOf(closed, all)])
      expect(await isAdmitted(identity, endpoint), title).toBe(false);
  }

  async #checkApplications(): Promise<string> {
    const { applications } = this;
    const { acknowledged, watched } = applications;
    const before = acknowledged.length;
    for (const writer of ['certificate', 'password'])
      await until(
        `a put with a ${writer}`,
        () => acknowledged.slice(before).some((key) => key.includes(writer)),
        WAIT_MS,
      );
    const expected = acknowledged.filter((key) => !this.#mayBeLost.has(key));
    const { keys } = await until('the keys', () => applications.read(), WAIT_MS);
    expect(
      expected.filter((key) => !keys.has(key)),
      'lost writes',
    ).toEqual([]);
    await until("the watcher's events", () => [...keys].every((key) => watched.has(key)), WAIT_MS);
    await until('a holder of the lock', () => applications.isLockHeld, WAIT_MS);
    expect(applications.violations).toEqual([]);
    return JSON.stringify({ acknowledged: acknowledged.length, stored: keys.size, ...applications.counts });
  }

  /** A client that bypasses the load balancer. Its write is lost if both sides ever accept writes. */
  async #writeToEveryNode(): Promise<void> {
    for (let count = 0; !this.#end.signal.aborted; await pause(STRAY_EVERY_MS)) {
      const hosts = Object.values(this.hosts).flat();
      const endpoint = this.#endpointOn(hosts[count++ % hosts.length] ?? '');
      const identity = this.admitted.get('a certificate') ?? {};
      await this.applications.write('stray', (key) => putAs(identity, endpoint, key)).catch(() => undefined);
    }
  }

  #endpointOn(host: string): string {
    return `https://${this.site.addressOf(host)}:2379`;
  }

  async #noting(what: string, work: () => Promise<string>): Promise<string> {
    this.#transcript.push(`${new Date().toISOString()} ${what}`);
    const result = await work();
    this.#transcript.push(`  ${result}`);
    return result;
  }
}
