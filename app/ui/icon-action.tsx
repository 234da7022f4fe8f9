import { Tooltip } from '@base-ui/react/tooltip';
import type { LucideIcon } from 'lucide-react';
import { isAllowed, type Need } from '../state/person.ts';
import { Button } from './button.tsx';
import type { WriteKind } from './write-obstacles.ts';

/** A small button with an icon. Its label is shown on hover and focus, and read by screen readers. */
export function IconActionButton(props: {
  icon: LucideIcon;
  label: string;
  onClick: () => void;
  disabled?: boolean;
  needs?: Need;
  needsEngine?: boolean;
  writes?: WriteKind;
  className?: string | undefined;
}) {
  const { icon: Icon, label, ...button } = props;
  if (!isAllowed(props.needs)) return null;
  return (
    <Tooltip.Root>
      <Tooltip.Trigger
        delay={250}
        render={
          <Button variant="ghost" size="icon" aria-label={label} {...button}>
            <Icon aria-hidden className="size-4" />
          </Button>
        }
      />
      <Tooltip.Portal>
        <Tooltip.Positioner sideOffset={6} className="z-50">
          <Tooltip.Popup className="rounded-md border border-edge bg-panel px-2 py-1 text-xs shadow-lg shadow-black/30">
            {label}
          </Tooltip.Popup>
        </Tooltip.Positioner>
      </Tooltip.Portal>
    </Tooltip.Root>
  );
}
