/** Known bugs of a recovery and of the fence around it, each of which the simulation must catch. */
import { isLaterGeneration } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvagedDisk } from '../../../electron/engine/changes/generations/data-folders/pure/salvage-plan.ts';

type Survey = SalvagedDisk['survey'];

export interface RecoveryControl {
  /** Whether a node takes messages of a peer, by the ids in their hellos. */
  readonly admits: (peer: string, own: string) => boolean;
  readonly standsDown: (peer: string, own: string) => boolean;
  /** A node that has stood down does not start again. */
  readonly staysDown: boolean;
  /** The console takes the superblock from a former member that it stops. */
  readonly keepsDown: boolean;
  readonly survey: (survey: Survey) => Survey;
}

export const CORRECT_RECOVERY: RecoveryControl = {
  admits: (peer, own) => peer === own,
  standsDown: isLaterGeneration,
  staysDown: true,
  keepsDown: true,
  survey: (survey) => survey,
};

const broken = (change: Partial<RecoveryControl>): RecoveryControl => ({ ...CORRECT_RECOVERY, ...change });

export const RECOVERY_CONTROLS = {
  'admits former members': broken({ admits: () => true, standsDown: () => false }),
  'never stands down': broken({ standsDown: () => false }),
  'stands down for an earlier generation too': broken({ standsDown: (peer, own) => peer !== own }),
  'forgets at a restart that it stood down': broken({ staysDown: false }),
  'only stops a former member of an earlier release': broken({ keepsDown: false }),
  'recovers only what is known as chosen': broken({ survey: (survey) => ({ ...survey, accepted: [] }) }),
  'recovers the value of the lowest ballot': broken({
    survey: (survey) => ({
      ...survey,
      accepted: survey.accepted.map((range) => ({ ...range, ballot: 2 ** 40 - range.ballot })),
    }),
  }),
  'calls accepted values certain': broken({
    survey: (survey) => ({ ...survey, chosen: [...survey.chosen, ...survey.accepted] }),
  }),
} satisfies Record<string, RecoveryControl>;
