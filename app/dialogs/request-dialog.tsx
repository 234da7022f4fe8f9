/**
 * The dialog of every change to a cluster or a host. It previews the request, asks about its risks, and runs it with
 * what the operator has accepted.
 */
import {
  type ChangeRequest,
  type PreviewOf,
  previewChange,
  type ResultOf,
  runChange,
} from '../../electron/contract/change-kinds.ts';
import type { ChangePreview } from '../../electron/contract/changes/preview.ts';
import { roleForRisks } from '../../electron/contract/changes/risks.ts';
import { engine } from '../state/calls.ts';
import { ChangeDialog } from './change-dialog.tsx';
import type { ChangeDialogProps, ChangePreviewConfig } from './change/options.ts';
import { PreviewView } from './preview-view.tsx';
import { acceptedRisks, buttonFor, questionsAbout, withoutAskedWarnings, withoutForbiddenOptions } from './risks.ts';

type Shown<Request extends ChangeRequest> = PreviewOf<Request['kind']> & ChangePreview;

/** Without `render`, the dialog shows the refusals, the warnings and the steps. */
export type PreviewOptions<Preview> = Partial<Omit<ChangePreviewConfig<never, Preview>, 'ask'>>;

/** Runs a request with the risks that the operator has accepted. */
export type SendRequest = <Request extends ChangeRequest>(request: Request) => Promise<ResultOf<Request['kind']>>;

interface Props<Request extends ChangeRequest, Result>
  extends Omit<ChangeDialogProps<Request, Shown<Request>, Result>, 'order' | 'preview' | 'run'> {
  /** null: a field of the form is missing or wrong. */
  readonly request: Request | null;
  /** false: `run` will not send the request, so there is nothing to preview. */
  readonly preview?: PreviewOptions<Shown<NoInfer<Request>>> | false;
  /** Default: sends the request as it was previewed. */
  readonly run?: (send: SendRequest, request: NoInfer<Request>, shown: Shown<NoInfer<Request>>) => Promise<Result>;
}

export function RequestDialog<Request extends ChangeRequest, Result = ResultOf<Request['kind']>>(
  props: Props<Request, Result>,
) {
  const { request, preview = {}, run, ...dialog } = props;
  return (
    <ChangeDialog<Request, Result, Shown<Request>>
      {...dialog}
      terms={{ asksWhy: true, ...dialog.terms, needs: request ?? undefined }}
      order={request}
      {...(preview && { preview: previewConfigOf<Request>(preview, dialog.verb) })}
      run={(previewed, { shown, why, ...answers }) => {
        const accepted = preview ? { risks: acceptedRisks(shown.risks ?? [], answers), consent: shown.consent } : {};
        const send: SendRequest = (sent) => runChange(engine, sent, { accepted, why });
        return run ? run(send, previewed, shown) : (send(previewed) as Promise<Result>);
      }}
    />
  );
}

function previewConfigOf<Request extends ChangeRequest>(
  { render = (shown) => <PreviewView preview={shown} />, terms, ...options }: PreviewOptions<Shown<Request>>,
  verb: string,
): ChangePreviewConfig<Request, Shown<Request>> {
  return {
    ...options,
    ask: async (request, asking) => withoutForbiddenOptions(await previewChange(engine, request, asking)),
    render: (shown) => render(withoutAskedWarnings(shown)),
    terms: (shown) => {
      const { risks = [] } = shown;
      return { needs: roleForRisks(risks), ...questionsAbout(risks), ...buttonFor(risks, verb), ...terms?.(shown) };
    },
  };
}

/** For a form whose preview follows the typing, and whose steps are of little interest. */
export const formPreview: PreviewOptions<ChangePreview> = {
  follows: 'typing',
  render: (shown) => <PreviewView preview={shown} foldsSteps />,
};
