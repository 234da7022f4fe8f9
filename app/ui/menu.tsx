import { Menu as Base } from '@base-ui/react/menu';
import {
  type ComponentProps,
  cloneElement,
  type ReactElement,
  type ReactNode,
  useEffect,
  useRef,
  useState,
} from 'react';
import { useEngineConnected } from '../state/connection.ts';
import { isAllowed, type Need } from '../state/person.ts';
import { cn } from './class-names.ts';

interface MenuProps {
  trigger: ReactElement<ComponentProps<'button'>>;
  children: ReactNode;
}

/**
 * A menu that opens from `trigger`. It is built when first opened, because a screen's closed menus would take as long
 * to render as the rest of the screen.
 */
export function Menu(props: MenuProps) {
  const [request, setRequest] = useState<MouseEvent | KeyboardEvent | null>(null);
  if (request !== null) return <BuiltMenu {...props} request={request} />;
  return cloneElement(props.trigger, {
    'aria-haspopup': 'menu',
    'aria-expanded': false,
    onClick: ({ nativeEvent }) => setRequest(nativeEvent),
    onKeyDown: (event) => {
      if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
      event.preventDefault();
      setRequest(event.nativeEvent);
    },
  });
}

/** `request`: the click or key press that asked for the menu. It is repeated once the menu exists. */
function BuiltMenu({ trigger, children, request }: MenuProps & { request: MouseEvent | KeyboardEvent }) {
  const button = useRef<HTMLButtonElement>(null);
  const isTaken = useRef(false);
  useEffect(() => {
    if (isTaken.current) return;
    isTaken.current = true;
    button.current?.focus();
    const again = 'key' in request ? new KeyboardEvent(request.type, request) : new MouseEvent(request.type, request);
    button.current?.dispatchEvent(again);
  }, [request]);
  return (
    <Base.Root modal={false}>
      <Base.Trigger ref={button} render={trigger} />
      <Base.Portal>
        <Base.Positioner sideOffset={6} align="end" className="z-50 outline-none">
          <Base.Popup className="max-h-(--available-height) min-w-44 overflow-y-auto rounded-lg border border-edge bg-panel p-1 shadow-xl shadow-black/30 outline-none">
            {children}
          </Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  );
}

/** `needs`, `needsEngine`: as for a `Button`. */
export function MenuItem(props: {
  onClick: () => void;
  disabled?: boolean;
  needs?: Need;
  needsEngine?: boolean;
  danger?: boolean;
  testId?: string;
  children: ReactNode;
}) {
  const { needs, needsEngine = needs !== undefined } = props;
  const reached = useEngineConnected();
  if (!isAllowed(needs)) return null;
  return (
    <Base.Item
      onClick={props.onClick}
      disabled={props.disabled === true || (needsEngine && !reached)}
      data-testid={props.testId}
      className={cn(
        'flex cursor-default items-center gap-2 rounded-md px-2.5 py-1.5 outline-none select-none data-[disabled]:opacity-45 data-[highlighted]:bg-raise',
        props.danger === true && 'text-bad',
      )}
    >
      {props.children}
    </Base.Item>
  );
}
