/** The revocations that a simulated node has learned from its files, its peers and its source. The list only grows. */
import {
  isCertificateRevoked,
  type RevokedCertificate,
} from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { REVOKED_CERTIFICATES_FILE } from '../../../../cluster-node/storage/notes.ts';
import { type Installed, jsonAt } from './data-folder.ts';

export class Revocations {
  readonly all: RevokedCertificate[];
  readonly #save: () => void;

  constructor({ files, dataDir }: Installed) {
    const path = `${dataDir}/${REVOKED_CERTIFICATES_FILE}`;
    this.all = (jsonAt(files, path) as { revoked: RevokedCertificate[] } | null)?.revoked ?? [];
    this.#save = () => files.write(path, JSON.stringify({ revoked: this.all }));
  }

  /** `isInFiles`: the node reads them again at its next start. */
  add(more: readonly RevokedCertificate[], { isInFiles = false } = {}): void {
    const added = more.filter(
      ({ serial, issuer }) => !isCertificateRevoked(this.all, { serialNumber: serial, issuer }),
    );
    this.all.push(...added);
    if (added.length > 0 && !isInFiles) this.#save();
  }
}
