import { Dialog as Base } from '@base-ui/react/dialog';
import { X } from 'lucide-react';
import {
  type ComponentProps,
  type KeyboardEvent,
  type MouseEvent,
  type ReactNode,
  useEffect,
  useRef,
  useState,
} from 'react';
import { Button } from './button.tsx';
import { cn } from './class-names.ts';

const widths = { sm: 'w-[440px]', md: 'w-[600px]', lg: 'w-[860px]', xl: 'w-[1080px]', full: 'w-screen' };

const FIELDS = ':is(input:not([type=hidden], [type=range], [tabindex="-1"]), select, textarea):enabled:not([readonly])';

function firstField(popup: HTMLElement | null): HTMLElement | undefined {
  const fields = [...(popup?.querySelectorAll<HTMLElement>(FIELDS) ?? [])];
  return fields.find((field) => field.checkVisibility() && !field.matches('[type=radio]:not(:checked)'));
}

/** Some fields appear only after the engine responds. The first gets the focus, unless the operator has acted. */
function awaitField(popup: HTMLElement): void {
  const observer = new MutationObserver(() => {
    const field = firstField(popup);
    // The preview above the field must stay in sight.
    field?.focus({ preventScroll: true });
    if (field) observer.disconnect();
  });
  observer.observe(popup, { childList: true, subtree: true });
  for (const type of ['keydown', 'pointerdown'])
    popup.addEventListener(type, () => observer.disconnect(), { once: true });
}

function initialFocus(popup: HTMLElement | null): HTMLElement | true {
  const field = firstField(popup);
  if (popup && !field) awaitField(popup);
  return field ?? true;
}

/** Falsy: no button. `isAside`: it stands at the left. */
export type DialogButton =
  | (ComponentProps<typeof Button> & { label: string; testId?: string | undefined; isAside?: boolean })
  | false
  | null
  | undefined;

export type DialogSize = keyof typeof widths | undefined;

interface FrameProps {
  readonly open: boolean;
  readonly onClose: () => void;
  readonly title: ReactNode;
  readonly description?: ReactNode;
  readonly size?: DialogSize;
  readonly children: ReactNode;
}

interface ContentProps {
  readonly buttons?: readonly DialogButton[] | undefined;
  /** Shown beside the buttons, unless a button has an `obstacle` to show. */
  readonly note?: ReactNode;
  /** Fields that must be in sight with the buttons. */
  readonly aboveButtons?: ReactNode;
  /** Enter was pressed in a text field that belongs to no form of its own. */
  readonly onEnter?: (() => void) | undefined;
  readonly children: ReactNode;
}

/**
 * A modal dialog that opens on its first field. Esc and the close button close it, but a click beside it does not. Focus
 * stays inside, and the footer is always visible. One that changes something is a `ChangeDialog`.
 */
export function Dialog(props: FrameProps & ContentProps) {
  return (
    <DialogFrame {...props}>
      <DialogContent {...props} />
    </DialogFrame>
  );
}

/** A dialog's window and header, for one that exchanges its `DialogContent` while it is open. */
export function DialogFrame(props: FrameProps) {
  // Built when first opened, because a closed dialog costs as much rendering time as a chart.
  const [isBuilt, setIsBuilt] = useState(false);
  const popup = useRef<HTMLDivElement>(null);
  const ignoreStrayClick = useStrayClickGuard();
  useEffect(() => {
    // Built closed first, so that the opening animation runs the first time too.
    if (props.open) queueMicrotask(() => setIsBuilt(true));
  }, [props.open]);
  if (!props.open && !isBuilt) return null;
  return (
    <Base.Root open={props.open && isBuilt} onOpenChange={(open) => !open && props.onClose()} disablePointerDismissal>
      <Base.Portal>
        <Base.Backdrop className="fixed inset-0 z-40 bg-shade transition-opacity duration-150 data-[ending-style]:opacity-0 data-[starting-style]:opacity-0" />
        <Base.Popup
          ref={popup}
          initialFocus={() => props.size === 'full' || initialFocus(popup.current)}
          onClickCapture={ignoreStrayClick}
          // Close on a link click, because the dialog would cover the linked page.
          onClick={({ target }) => target instanceof Element && target.closest('a[href^="#/"]') && props.onClose()}
          className={cn(
            'fixed top-[8vh] left-1/2 z-50 flex max-h-[84vh] max-w-[calc(100vw-48px)] -translate-x-1/2 flex-col rounded-xl border border-edge/70 bg-panel shadow-2xl shadow-black/40 outline-none transition-[opacity,scale] duration-150 data-[ending-style]:scale-[0.98] data-[ending-style]:opacity-0 data-[starting-style]:scale-[0.98] data-[starting-style]:opacity-0',
            widths[props.size ?? 'md'],
          )}
        >
          <header className="flex items-start gap-3 px-5 pt-4 pb-3">
            <div className="min-w-0 flex-1">
              <Base.Title className="line-clamp-3 text-lg font-semibold [overflow-wrap:anywhere]">
                {props.title}
              </Base.Title>
              {props.description !== undefined && (
                <Base.Description className="mt-0.5 text-dim" render={<div />}>
                  {props.description}
                </Base.Description>
              )}
            </div>
            <Base.Close
              render={
                <Button variant="ghost" size="icon" aria-label="Close">
                  <X aria-hidden className="size-4" />
                </Button>
              }
            />
          </header>
          {props.children}
        </Base.Popup>
      </Base.Portal>
    </Base.Root>
  );
}

/** The first click of a double click may change the dialog. The second must not press what has moved under the pointer. */
function useStrayClickGuard(): (event: MouseEvent) => void {
  const pressed = useRef<Element>(null);
  return (event) => {
    const control = event.target instanceof Element ? event.target.closest('button, a, label, input') : null;
    // A click on a label is repeated on its field.
    const meant = (control instanceof HTMLLabelElement && control.control) || control;
    if (event.detail < 2) pressed.current = meant;
    else if (meant !== null && meant !== pressed.current) {
      event.preventDefault();
      event.stopPropagation();
    }
  };
}

export function DialogContent(props: ContentProps) {
  const buttons = (props.buttons ?? []).flatMap((one) => one || []);
  const buttonsAt = (isLeft: boolean) =>
    buttons.map(
      ({ label, testId, isAside = false, ...button }) =>
        isAside === isLeft && (
          <Button key={testId ?? label} data-testid={testId} {...button}>
            {label}
          </Button>
        ),
    );
  const onKeyDown = (event: KeyboardEvent) => isSubmitKey(event) && props.onEnter?.();
  return (
    // oxlint-disable-next-line jsx-a11y/no-static-element-interactions -- the keys come from the fields inside
    <div className="contents" onKeyDown={onKeyDown}>
      {/* Focusable, so that keyboard users can scroll it. */}
      <div className="min-h-0 flex-1 overflow-y-auto px-5 pb-4" tabIndex={-1}>
        {props.children}
      </div>
      {buttons.length > 0 && (
        <footer className="grid gap-3 border-t border-line px-5 py-3">
          {props.aboveButtons}
          <div className="flex items-center gap-2">
            {buttonsAt(true)}
            <span className="mr-auto text-xs text-faint">
              {buttons.find(({ obstacle }) => obstacle)?.obstacle || props.note}
            </span>
            {buttonsAt(false)}
          </div>
        </footer>
      )}
    </div>
  );
}

/** Enter on these is meant to choose something. */
const CHOICES = '[type=file], [type=checkbox], [type=radio]';

/** React also passes up the keys of a dialog that was opened from this one. */
function isSubmitKey({ key, repeat, nativeEvent, target, currentTarget }: KeyboardEvent): boolean {
  const isField = target instanceof HTMLInputElement && !target.matches(CHOICES) && target.form === null;
  return key === 'Enter' && !repeat && !nativeEvent.isComposing && isField && currentTarget.contains(target);
}
