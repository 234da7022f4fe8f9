/** What a `ChangeDialog` is told about its change. */
import type { ComponentProps, ReactNode } from 'react';
import type { Failure } from '../../../electron/contract/model/model.ts';
import type { Need } from '../../state/person.ts';
import type { Button } from '../../ui/button.tsx';
import type { DialogButton, DialogSize } from '../../ui/dialog.tsx';
import type { Answers, Questions } from '../questions.tsx';

/** The cluster that a change concerns. */
export interface TargetCluster {
  readonly clusterId: string;
  readonly clusterName: string;
}

interface Wording {
  readonly title: string;
  /** Default: the cluster's name. */
  readonly description?: ReactNode;
  /** Text of the button that runs the change. */
  readonly verb: string;
  readonly variant?: ComponentProps<typeof Button>['variant'];
  readonly size?: DialogSize;
}

interface Conditions extends Questions {
  /** Shown beside the buttons. */
  readonly note?: string;
  /** Why the change cannot run. A preview's `refusals` keep it from running too. */
  readonly obstacle?: string | false;
  /** If the person's role lacks this, the dialog says so, and neither previews nor runs. */
  readonly needs?: Need | undefined;
  /** The audit keeps a reason for this change. */
  readonly asksWhy?: boolean;
  /**
   * Enter in a field runs the change, as it does after a typed confirmation. Do not set this for a change that
   * deletes or disrupts: an Enter may come before the preview.
   */
  readonly runsOnEnter?: boolean;
  readonly closeLabel?: string | undefined;
}

/** What the operator is asked. A preview may override each of these. */
export type Terms = Wording & Conditions;

export type AnyPreview =
  | (object & { readonly refusals?: readonly string[] | undefined; readonly warnings?: readonly string[] | undefined })
  | undefined;

export interface ChangePreviewConfig<Order, Shown> {
  readonly ask: (order: Order, options: { signal: AbortSignal }) => Promise<Shown>;
  readonly render: (shown: Shown) => ReactNode;
  readonly terms?: (shown: Shown) => Partial<Terms>;
  readonly busy?: string;
  /** The button that leads from the form to the preview. Without it, the preview stands below the form. */
  readonly button?: { label: string; testId?: string } | undefined;
  /** Whether the preview refreshes as the operator types, or as the cluster's state changes. */
  readonly follows?: 'typing' | 'cluster';
}

export interface Agreed<Shown> extends Answers {
  readonly shown: Shown;
  readonly why: string | null;
}

interface RunningOptions {
  /** Shown while `run` is under way. */
  readonly progress?: ReactNode;
  /** Stops a run that this window drives, and that cannot continue without the dialog. */
  readonly onStop?: () => void;
}

interface ResultOptions<Shown, Result> {
  /** These two are shown after success. */
  readonly render?: (result: Result, shown: Shown) => ReactNode;
  readonly buttons?: (result: Result, actions: { startOver: () => void; repeat: () => void }) => DialogButton[];
  /** false: the dialog stays at its form, with a new preview. */
  readonly isDone?: (result: Result) => boolean;
  /** Called in place of `onClose` after success. */
  readonly onDone?: (result: Result) => void;
  /** For an operation whose effect is visible on the screen behind the dialog. The tray then shows its result. */
  readonly closesOnSuccess?: boolean;
  /** Shown below a failure of the preview or the run. */
  readonly renderRemedy?: (failure: Failure, startOver: () => void) => ReactNode;
  /** Text of the button that previews again after the operation has failed. */
  readonly retry?: string;
}

export interface ChangeDialogProps<Order, Shown, Result> extends Wording {
  readonly onClose: () => void;
  readonly cluster?: TargetCluster;
  /** The test id of the button that runs the change. */
  readonly testId?: string;
  readonly terms?: Conditions;

  /** The form. */
  readonly children?: ReactNode;
  readonly formButton?: DialogButton;
  /** The request built from the form. null: a field is missing or wrong. */
  readonly order: Order | null;
  readonly preview?: ChangePreviewConfig<NoInfer<Order>, Shown>;
  /** If the result has an `operationId`, the dialog follows that operation. Otherwise it closes, unless `result.render` is set. */
  readonly run: (order: Order, agreed: Agreed<Shown>) => Promise<Result>;
  readonly running?: RunningOptions;
  readonly result?: ResultOptions<Shown, Result>;
}
