/** What a source tells its standbys about its service. `services/service.ts` defines the service. */
import * as z from 'zod';
import { formatList } from '../common/wording.ts';

/** The parts that a console must copy. A standby's nodes fetch revocations and limits on clients themselves. */
export const servicePartSchema = z.enum(['authorities', 'clientCas', 'settings', 'alerts', 'backups']);
export type ServicePart = z.infer<typeof servicePartSchema>;

const PART_NAMES: Readonly<Record<ServicePart, string>> = {
  authorities: 'CA',
  clientCas: 'client CAs',
  settings: 'settings',
  alerts: 'alert receivers',
  backups: 'backup settings',
};

export const formatServiceParts = (parts: readonly ServicePart[]) => formatList(parts.map((part) => PART_NAMES[part]));

/** What a standby's node says of itself when it asks for the summary. Without receivers, only its source can alert. */
export const standbyNodeNoteSchema = z.object({
  cluster: z.string().max(100),
  nodeId: z.string().max(100),
  lacksReceivers: z.boolean(),
});
export type StandbyNodeNote = z.infer<typeof standbyNodeNoteSchema>;

export const serviceSummarySchema = z.object({
  clusterId: z.string(),
  /** Tells which of the source's nodes have missed a change. */
  dutiesRevision: z.number(),
  /** The digest of each part. They cover secrets, so only a console's certificate may read them. */
  digests: z.record(z.string(), z.string()),
  /** The further names in the node's certificate, which the digest of the settings leaves out. */
  tlsSans: z.array(z.string()),
  /** The client endpoints of all members. */
  endpoints: z.array(z.string()),
});
export type ServiceSummary = z.infer<typeof serviceSummarySchema>;
