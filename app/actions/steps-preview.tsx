import type { StepsOrder } from '../../electron/contract/planned-steps.ts';
import { calls } from '../state/calls.ts';
import type { Previewing } from './change-dialog.tsx';
import { InOrder } from './in-order.tsx';

/** For a change that has only its steps to show. A half typed order shows none, and running it says what is wrong. */
export const stepsPreview: Previewing<StepsOrder, { runs: string[] }> = {
  ask: (order, options) => calls.plans.steps.call(order, options).catch(() => ({ runs: [] })),
  follows: 'typing',
  render: ({ runs }) => <InOrder runs={runs} />,
};
