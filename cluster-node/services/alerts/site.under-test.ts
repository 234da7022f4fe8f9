/** Alerters in virtual time, between links and receivers that a test breaks. */
import type { AlertSettings } from '../../shared/contract/services/alert-settings.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import { Alerter } from './alerter.ts';
import { type AlertNotice, type AlertSendFailure, alertSendFailure } from './dispatcher.ts';
import type { NamedMember, NodeVitals } from './report.ts';

export const START_UNIX_MS = Date.UTC(2026, 5, 10);

export const CALM_VITALS: NodeVitals = {
  believedLeader: 1,
  hears: [],
  alarms: [],
  unread: [],
  closed: [],
  unroutable: [],
  faults: [],
  refusals: [],
  serving: { probes: [], servedMsAgo: null, refusal: null, refusesPuts: false, stalledMs: 0 },
  store: { bytes: 0, quotaBytes: null },
  certificatesExpireAtUnixMs: Number.MAX_SAFE_INTEGER,
  shortage: null,
  writePendingMs: 0,
  host: [],
};

export interface Message {
  readonly atMs: number;
  readonly from: number;
  readonly receiver: string;
  readonly notices: readonly AlertNotice[];
}

export class Site {
  nowMs = 0;
  readonly members: NamedMember[];
  readonly messages: Message[] = [];
  attempts = 0;
  readonly down = new Set<number>();
  /** Pairs such as "1-3", the lower slot first. */
  readonly cut = new Set<string>();
  /** What a node reports beside its links. */
  readonly extras = new Map<number, Partial<NodeVitals>>();
  /** Whether a message of this node gets through. */
  takes: (from: number, receiver: string) => boolean = () => true;
  connectMs = 0;
  refusesOneRecipient = false;
  answersAfterMs: (from: number, receiver: string) => number = () => 0;
  /** Nodes reach each other's client ports, whichever links are cut. */
  areClientPortsOpen = false;
  leader = 0;
  readonly #answers = new Map<() => void, number>();
  readonly #alerters = new Map<number, Alerter>();
  #settings: AlertSettings;
  #revision = 1;

  constructor(size: number, kinds: readonly ('webhook' | 'alertmanager' | 'heartbeat')[] = ['webhook']) {
    this.members = Array.from({ length: size }, (_, at) => {
      const slot = at + 1;
      return { memberSlot: slot, nodeId: `n-${slot}`, name: `node-${slot}`, address: `10.0.0.${slot}`, role: 'voter' };
    });
    this.#settings = { receivers: kinds.map((kind) => ({ name: kind, kind, origin: '' })), silences: [] };
    for (const { memberSlot } of this.members) this.restart(memberSlot);
  }

  alerter(slot: number): Alerter {
    return this.#alerters.get(slot)!;
  }

  /** Restarts the node from its saved state. */
  restart(self: number): void {
    const alerter = new Alerter({
      cluster: { clusterId: 'c-1', name: 'orders' },
      self,
      kept: this.#alerters.get(self)?.kept.text() ?? null,
      send: ({ name: receiver }, notices, maySend) => {
        this.attempts += 1;
        const answer = (failure: AlertSendFailure | null) =>
          new Promise<AlertSendFailure | null>((resolve) => {
            this.#answers.set(() => resolve(failure), this.nowMs + this.answersAfterMs(self, receiver));
          });
        if (!this.takes(self, receiver)) return answer(alertSendFailure('refused', 'refused'));
        if (maySend?.(this.connectMs) === false) return answer(alertSendFailure('closed', 'held back'));
        this.messages.push({ atMs: this.nowMs, from: self, receiver, notices });
        return answer(
          this.refusesOneRecipient ? { kind: 'partial', cause: 'mailAddresses', reason: 'refused one' } : null,
        );
      },
    });
    alerter.configure(this.#settings, this.#revision);
    this.#alerters.set(self, alerter);
    this.down.delete(self);
  }

  /** Nodes that are down miss the change. */
  configure(change: Partial<AlertSettings>): void {
    this.#settings = { ...this.#settings, ...change };
    this.#revision += 1;
    for (const slot of this.#up) this.alerter(slot).configure(this.#settings, this.#revision);
  }

  /** One line for each message, such as "beginning noQuorum". */
  told(receiver = 'webhook'): string[] {
    return this.messages
      .filter((message) => message.receiver === receiver)
      .map(({ notices }) => notices.map(({ of, alert }) => `${of} ${alert.condition}`).join(', '));
  }

  async run(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) await this.step(1000);
  }

  async step(ms: number): Promise<void> {
    this.nowMs += ms;
    const up = this.#up;
    const hears = (slot: number) =>
      up.filter((other) => other !== slot && !this.cut.has(`${Math.min(slot, other)}-${Math.max(slot, other)}`));
    const canLead = (slot: number) => up.includes(slot) && isMajority(hears(slot).length + 1, this.members.length);
    if (!canLead(this.leader)) this.leader = up.find(canLead) ?? 0;
    for (const self of up) {
      const heard = hears(self);
      const believedLeader = self === this.leader || heard.includes(this.leader) ? this.leader : 0;
      const vitals = { ...CALM_VITALS, believedLeader, hears: heard, ...this.extras.get(self) };
      // The clocks disagree by seconds.
      const unixMs = START_UNIX_MS + this.nowMs + 1500 * (self % 3);
      const gossip = this.alerter(self).poll({ monotonicMs: this.nowMs, unixMs, vitals, members: this.members });
      for (const other of heard) this.alerter(other).hear(self, gossip ?? '');
      for (const other of this.areClientPortsOpen ? up : [])
        if (this.alerter(other).unheard.includes(self)) this.alerter(other).hear(self, gossip ?? '', 'clientPort');
    }
    for (const [answer, atMs] of this.#answers) if (atMs <= this.nowMs && this.#answers.delete(answer)) answer();
    await Promise.resolve();
  }

  get #up(): number[] {
    return this.members.map(({ memberSlot }) => memberSlot).filter((slot) => !this.down.has(slot));
  }
}
