/** A change whose facts take long to read. Its call returns at once, and it is planned within its operation. */
import type { Operation } from '../../../contract/model.ts';
import { admit, type Request } from './admission.ts';
import type { Change, Looking, Plan, RunnerContext, Work } from './change.ts';
import { beginChange, carryOut } from './runner.ts';

/** What the call is admitted by. Its steps come before the facts are read. */
export type Outline<Context extends RunnerContext> = Omit<Plan<Context>, 'outcome'>;

export interface SlowChange<Order, Facts, Context extends RunnerContext> extends Change<Order, Facts, Context> {
  /** Contacts no host. */
  readonly outline: (parts: Looking<Context>, order: Order) => Outline<Context>;
  /** `work` is missing in a preview. */
  readonly observe: (
    parts: Looking<Context>,
    order: Order,
    work?: Pick<Work<Context>, 'run' | 'log'>,
  ) => Promise<Facts>;
  /** The operation's row for reading the facts. */
  readonly row?: { readonly step: string; readonly detail: (facts: Facts) => string };
}

/** Throws what `admit` says of the outline. The plan's refusals and its obstacle end the operation. */
export function beginSlowChange<Order, Facts, Context extends RunnerContext>(
  parts: Context,
  change: SlowChange<Order, Facts, Context>,
  request: Request<Order>,
): Promise<Operation> {
  const { name, row } = change;
  const read = async (work: Work<Context>) => {
    const facts = await change.observe(parts, request.order, work);
    const plan = change.plan(request.order, facts);
    // The operation has kept other changes out since the call.
    const consent = admit(parts, { ...plan, conflictsWith: () => false }, request);
    return { state: 'succeeded', detail: row?.detail(facts) ?? null, plan, consent } as const;
  };
  const outcome = async (work: Work<Context>) => {
    const { plan, consent } = await (row
      ? work.run.step({ hostId: null, host: null, step: row.step }, () => read(work))
      : read(work));
    return carryOut({ ...work, cluster: plan.cluster, consent }, name, plan);
  };
  const observe = () => change.outline(parts, request.order);
  return beginChange(parts, { name, observe, plan: (_, outline) => ({ ...outline, outcome }) }, request);
}
