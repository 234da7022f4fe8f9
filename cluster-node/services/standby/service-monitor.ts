/**
 * Compares the service of a standby's node with that of its source, and learns the source's present members. Every
 * node does this for itself, because each has its own files, and any of them may write to the backup destination.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import {
  formatServiceParts,
  type ServicePart,
  servicePartSchema,
  type ServiceSummary,
  serviceSummarySchema,
  type StandbyNodeNote,
} from '../../shared/contract/clients/service-summary.ts';
import type { StandbyReport } from '../../shared/contract/clients/standby.ts';
import { STANDBY_BEHIND_AFTER_MS } from '../../shared/judgement/standby-conditions.ts';
import type { StateFile } from '../../storage/state-file.ts';

const COMPARE_EVERY_MS = 3000;

/** What the node has last found. It outlasts a restart, because the source may be lost by then. */
export const serviceFindingsSchema = z.object({
  source: serviceSummarySchema.nullable(),
  /** The parts that differed. A part that changes only here afterwards was copied by a console, and is the newer one. */
  differing: z.array(servicePartSchema),
  /** The digest of this node's CAs, when it found that the source's certificates are from another CA. */
  distrustedWith: z.string().optional(),
});
type Findings = z.infer<typeof serviceFindingsSchema>;

/** `untrusted`: the endpoint's certificate is from an unknown CA. null: it gave no summary. */
export type ServiceAnswer = ServiceSummary | 'untrusted' | null;

export interface ServiceMonitorDeps {
  /** null: the node cannot read its duties. */
  readonly own: () => ServiceSummary | null;
  readonly ownName: Pick<StandbyNodeNote, 'cluster' | 'nodeId'>;
  /** Where clients reach this node. Its certificate has that name too. */
  readonly ownAddress: string;
  /** The endpoints that a console has stored. */
  readonly endpoints: readonly string[];
  /** Earlier addresses of the source's nodes. Their certificates have these names too. */
  readonly formerAddresses?: readonly string[] | undefined;
  /** Never rejects, and has a timeout. */
  readonly ask: (endpoints: readonly string[], asker: StandbyNodeNote) => Promise<ServiceAnswer[]>;
  readonly file: Pick<StateFile<Findings>, 'readSync' | 'write'>;
  readonly nowMs: () => number;
}

export class ServiceMonitor {
  /** The last comparison has found no difference. */
  isConfirmed = false;
  readonly #deps: ServiceMonitorDeps;
  #findings: Findings;
  #outdatedSinceMs: number | null = null;

  constructor(deps: ServiceMonitorDeps) {
    this.#deps = deps;
    this.#findings = deps.file.readSync() ?? { source: null, differing: [] };
  }

  /** Where the source may be reached. */
  get endpoints(): string[] {
    return [...new Set([...(this.#findings.source?.endpoints ?? []), ...this.#deps.endpoints])];
  }

  /** Compares until the signal aborts, whenever `isDue`. */
  async run(isDue: () => boolean, signal: AbortSignal): Promise<void> {
    // The first pause lets the node finish its start, and all listeners see new duties.
    for (
      let pauseMs = 0;
      await sleep(pauseMs, true, { ref: false, signal }).catch(() => false);
      pauseMs = COMPARE_EVERY_MS
    )
      if (isDue()) await this.compare();
  }

  report(): NonNullable<StandbyReport['service']> {
    const outdated = this.#outdated();
    const nowMs = this.#deps.nowMs();
    this.#outdatedSinceMs = outdated.length === 0 ? null : (this.#outdatedSinceMs ?? nowMs);
    const outdatedMs = Math.round(nowMs - (this.#outdatedSinceMs ?? nowMs));
    return { isCompared: this.#findings.source !== null, outdated, outdatedMs };
  }

  /**
   * Rejects with the reason, unless the source has the same service now as the duties of this revision. Data that the
   * node had before the call was then written under that service.
   */
  async confirm(dutiesRevision: number): Promise<void> {
    const own = await this.compare();
    if (own?.dutiesRevision === dutiesRevision) return;
    const outdated = this.#outdated();
    throw new Error(
      outdated.length > 0
        ? `this standby lacks changes to its source's ${formatServiceParts(outdated)}, so it writes nothing to the backup destination`
        : 'this standby cannot confirm that it has the backup settings of its source, so it writes nothing to the backup destination',
    );
  }

  /** Returns this node's summary if it equals the source's. */
  async compare(): Promise<ServiceSummary | null> {
    const { outdated, outdatedMs } = this.report();
    const lacksReceivers = outdated.includes('alerts') && outdatedMs >= STANDBY_BEHIND_AFTER_MS;
    const answers = await this.#deps.ask(this.endpoints, { ...this.#deps.ownName, lacksReceivers });
    const [own, source] = [this.#deps.own(), prevailingSummary(answers)];
    const differing = own && source && this.#differences(own, source);
    if (differing) this.#keep({ source, differing });
    else if (own && answers.includes('untrusted')) {
      const others = this.#findings.differing.filter((part) => part !== 'authorities');
      this.#keep({ ...this.#findings, differing: others, distrustedWith: own.digests['authorities'] });
    }
    this.isConfirmed = differing?.length === 0;
    return this.isConfirmed ? own : null;
  }

  #keep(findings: Findings): void {
    if (!isDeepStrictEqual(findings, this.#findings)) void this.#deps.file.write(findings);
    this.#findings = findings;
  }

  #outdated(): ServicePart[] {
    const { source, differing, distrustedWith } = this.#findings;
    const own = differing.length > 0 || distrustedWith !== undefined ? this.#deps.own() : null;
    if (own === null) return differing;
    const lasting = source ? this.#differences(own, source).filter((part) => differing.includes(part)) : [];
    return distrustedWith === own.digests['authorities'] ? ['authorities', ...lasting] : lasting;
  }

  #differences(own: ServiceSummary, source: ServiceSummary): ServicePart[] {
    const { ownAddress, formerAddresses = [] } = this.#deps;
    const lacksName = source.tlsSans.some((name) => ![ownAddress, ...formerAddresses, ...own.tlsSans].includes(name));
    return servicePartSchema.options.filter(
      (part) => own.digests[part] !== source.digests[part] || (part === 'settings' && lacksName),
    );
  }
}

/** A node of the source may have missed a change too. Those with the newest duties count, and among them the most. */
function prevailingSummary(answers: readonly ServiceAnswer[]): ServiceSummary | null {
  const summaries = answers.filter((answer) => answer !== null && answer !== 'untrusted');
  const newest = Math.max(...summaries.map(({ dutiesRevision }) => dutiesRevision));
  const alike = Map.groupBy(
    summaries.filter(({ dutiesRevision }) => dutiesRevision === newest),
    ({ digests }) => JSON.stringify(digests),
  );
  return [...alike.values()].toSorted((a, b) => b.length - a.length)[0]?.[0] ?? null;
}
