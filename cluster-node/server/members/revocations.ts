/**
 * Spreads revoked certificates between the members, so that a node whose host was away learns of them without a console.
 * The list only grows, so it needs no order and no quorum. It is not in the log, where a restore would take it back.
 */
import { join } from 'node:path';
import type { Logger } from 'pino';
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import type { MemberCallFrame } from '../../shared/contract/calls/member-call.ts';
import { type RevokedCertificate, revokedCertificateSchema } from '../../shared/contract/cluster/trust.ts';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import { REVOKED_CERTIFICATES_FILE } from '../../storage/notes.ts';
import { REPEAT_MS } from '../process/periodic-work.ts';

const listSchema = z.object({ revoked: z.array(revokedCertificateSchema) });

export interface CertificateRevocationsDeps {
  /** `revoke` returns whether any revocation was new. */
  readonly certificates: {
    readonly revoked: readonly RevokedCertificate[];
    revoke(more: readonly RevokedCertificate[]): boolean;
  };
  readonly dataDir: string;
  readonly logger: Logger;
}

export class CertificateRevocations {
  readonly #deps: CertificateRevocationsDeps;
  readonly #file: StateFile<z.infer<typeof listSchema>>;
  #reported = { count: 0, atMs: 0 };

  constructor(deps: CertificateRevocationsDeps) {
    this.#deps = deps;
    this.#file = new StateFile(join(deps.dataDir, REVOKED_CERTIFICATES_FILE), jsonCodec(listSchema), deps.logger);
    deps.certificates.revoke(this.#file.readSync()?.revoked ?? []);
  }

  /** The first frame for a member that has connected. null: nothing is revoked. */
  frame(): MemberCallFrame | null {
    const { revoked } = this.#deps.certificates;
    return revoked.length === 0 ? null : { kind: 'memberCall', json: JSON.stringify({ revoked }) };
  }

  /** The frame, if all members are to get it now. `nowMs` is monotonic. */
  due(nowMs: number): MemberCallFrame | null {
    const count = this.#deps.certificates.revoked.length;
    if (count === this.#reported.count && nowMs - this.#reported.atMs < REPEAT_MS.revocations) return null;
    this.#reported = { count, atMs: nowMs };
    return this.frame();
  }

  /** Resolves once the frame's new revocations are on disk. They take effect before that. */
  hear({ json }: MemberCallFrame): Promise<void> {
    return this.add(tryParseJson(listSchema, json)?.revoked ?? []);
  }

  /** Like `hear`, for the revocations of a standby's source. */
  add(revoked: readonly RevokedCertificate[]): Promise<void> {
    const { certificates, logger } = this.#deps;
    if (!certificates.revoke(revoked)) return this.#file.settled();
    logger.info({ revoked: certificates.revoked.length }, 'learned of revoked certificates');
    void this.#file.write({ revoked: [...certificates.revoked] });
    return this.#file.settled();
  }
}
