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
import { useEngineReached } from '../state/connection.ts';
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
  const [wish, setWish] = useState<MouseEvent | KeyboardEvent | null>(null);
  if (wish !== null) return <BuiltMenu {...props} wish={wish} />;
  return cloneElement(props.trigger, {
    'aria-haspopup': 'menu',
    'aria-expanded': false,
    onClick: ({ nativeEvent }) => setWish(nativeEvent),
    onKeyDown: (event) => {
      if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
      event.preventDefault();
      setWish(event.nativeEvent);
    },
  });
}

/** `wish`: the click or key press that asked for the menu. It is repeated once the menu exists. */
function BuiltMenu({ trigger, children, wish }: MenuProps & { wish: MouseEvent | KeyboardEvent }) {
  const button = useRef<HTMLButtonElement>(null);
  const isTaken = useRef(false);
  useEffect(() => {
    if (isTaken.current) return;
    isTaken.current = true;
    button.current?.focus();
    const again = 'key' in wish ? new KeyboardEvent(wish.type, wish) : new MouseEvent(wish.type, wish);
    button.current?.dispatchEvent(again);
  }, [wish]);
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

export function MenuItem(props: {
  onClick: () => void;
  disabled?: boolean;
  needsEngine?: boolean;
  danger?: boolean;
  testId?: string;
  children: ReactNode;
}) {
  const reached = useEngineReached();
  return (
    <Base.Item
      onClick={props.onClick}
      disabled={props.disabled === true || (props.needsEngine === true && !reached)}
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
