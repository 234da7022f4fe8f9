/** Faults of the switch between hosts. A port is `f3`, `b3` or `d3`: host 3 on the front, back or data segment. */
import { join } from 'node:path';
import { until } from '../fixtures/until.ts';
import type { Enclosure } from './enclosure.ts';

const TABLE = 'bridge faults';

export class Switch {
  readonly #enclosure: Enclosure;

  constructor(enclosure: Enclosure) {
    this.#enclosure = enclosure;
  }

  async setPort(port: string, state: 'up' | 'down'): Promise<void> {
    await this.#enclosure.run(['ip', 'link', 'set', port, state]);
  }

  /** Leads the machine's port through cable.py, unless it does so already. `folder` has the file of its quality. */
  async cableMachine(folder: string): Promise<void> {
    const isThere = () => this.#enclosure.succeeds(['ip', 'link', 'show', 'near-end']);
    if (await isThere()) return;
    const cable = [join(import.meta.dirname, 'scripts/cable.py'), 'far-end', 'near-end', join(folder, 'cable.json')];
    this.#enclosure.spawn(['/usr/bin/python3', ...cable], join(folder, 'cable.log'));
    await until("the machine's cable is there", isThere);
    const ports = ['near-end master front', 'far-end master far', 'machine master far'];
    const lines = ['link add far up type bridge', ...ports.map((port) => `link set ${port} up`)];
    await this.#enclosure.run(['ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });
  }

  /** Frames that come in from one port do not go out of the other. */
  async cut(from: string, to: string): Promise<void> {
    await this.#addRule(`iifname ${from} oifname ${to} counter drop`);
  }

  /** Both ways; adds to the loss that is there. */
  async lose(port: string, ratio: number): Promise<void> {
    const perMillion = Math.round(ratio * 1_000_000);
    for (const side of ['iifname', 'oifname'])
      await this.#addRule(`${side} ${port} numgen random mod 1000000 < ${perMillion} counter drop`);
  }

  /** What goes out of the port, to the host; null takes the limit away. */
  async limitRate(port: string, kbitPerSecond: number | null): Promise<void> {
    if (await this.#isLimited(port)) await this.#enclosure.run(['tc', 'qdisc', 'delete', 'dev', port, 'root']);
    if (kbitPerSecond === null) return;
    const bucket = ['tbf', 'rate', `${kbitPerSecond}kbit`, 'burst', '16kb', 'latency', '1s'];
    await this.#enclosure.run(['tc', 'qdisc', 'add', 'dev', port, 'root', ...bucket]);
  }

  /** Takes back what was cut and lost between hosts. */
  async heal(): Promise<void> {
    await this.#enclosure.run(['nft', `add table ${TABLE}; delete table ${TABLE}`]);
  }

  async #addRule(rule: string): Promise<void> {
    const chain = `add table ${TABLE}; add chain ${TABLE} forward { type filter hook forward priority 0; }`;
    await this.#enclosure.run(['nft', `${chain}; add rule ${TABLE} forward ${rule}`]);
  }

  async #isLimited(port: string): Promise<boolean> {
    return (await this.#enclosure.run(['tc', 'qdisc', 'show', 'dev', port])).includes('tbf');
  }
}
