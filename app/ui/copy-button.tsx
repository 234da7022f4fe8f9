import { Check, Copy } from 'lucide-react';
import { useState } from 'react';
import { Button } from './button.tsx';
import { IconActionButton } from './icon-action.tsx';

/** Copies a text to the clipboard and shows whether that worked. */
export function CopyButton(props: { label: string; text: string; disabled?: boolean; showsLabel?: boolean }) {
  const { label, text, disabled = false } = props;
  /** The result for the text that was copied last. */
  const [copied, setCopied] = useState<{ text: string; worked: boolean } | null>(null);
  const copy = async () => {
    const worked = await navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
    setCopied({ text, worked });
  };
  const result = copied?.text === text ? copied : null;
  const said =
    result === null ? label : result.worked ? `${label}: copied` : `${label}: the browser did not allow copying`;
  const Icon = result?.worked ? Check : Copy;
  const action = { disabled, className: result?.worked ? '*:text-ok' : undefined, onClick: () => void copy() };
  if (props.showsLabel)
    return (
      <Button size="sm" {...action}>
        <Icon aria-hidden className="size-4" /> {said}
      </Button>
    );
  return <IconActionButton icon={Icon} label={said} {...action} />;
}
