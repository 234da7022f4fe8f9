/** The messages between a node and its alert thread. */
import type { CapacitySettings } from '../../shared/contract/cluster/cluster-settings.ts';
import type { AlertSettings } from '../../shared/contract/services/alert-settings.ts';
import type { AlertStatus, AlertTestOutcome } from '../../shared/contract/services/alerts.ts';
import type { DutySecrets } from '../../shared/contract/services/duties.ts';
import type { ProxyWithLogin } from '../../shared/contract/services/outbound.ts';
import type { BriefNodeSample } from '../../shared/contract/calls/sample.ts';
import type { VitalsChannel } from './alerter.ts';
import type { NamedMember, NodeVitals } from './report.ts';

export interface AlertThreadData {
  readonly cluster: { readonly clusterId: string; readonly name: string; readonly settings?: CapacitySettings };
  readonly self: Pick<NamedMember, 'memberSlot' | 'name'>;
  readonly electionTimeoutMs: number;
  /** The file that keeps the alerts over a restart. */
  readonly keptPath: string;
}

export interface ConfigureAlertsMessage {
  readonly kind: 'configure';
  readonly settings: AlertSettings;
  readonly secrets: DutySecrets;
  readonly proxy?: ProxyWithLogin | undefined;
  readonly revision: number;
}

export type ToAlertThread =
  | ConfigureAlertsMessage
  | {
      readonly kind: 'look';
      readonly glance: BriefNodeSample;
      readonly lastCrash?: NodeVitals['lastCrash'];
      readonly lastExit?: NodeVitals['lastExit'];
      readonly members: readonly NamedMember[];
    }
  | { readonly kind: 'hear'; readonly from: number; readonly gossip: string; readonly way: VitalsChannel }
  | { readonly kind: 'test'; readonly id: number; readonly receiver: string | null; readonly testId: string };

export type FromAlertThread =
  | {
      readonly kind: 'looked';
      readonly gossip: string | null;
      readonly status: AlertStatus;
      readonly unheard: readonly number[];
    }
  | { readonly kind: 'sent'; readonly receiver: string; readonly subject: string; readonly failure: string | null }
  | { readonly kind: 'tested'; readonly id: number; readonly results: AlertTestOutcome[] };
