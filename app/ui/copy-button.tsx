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
  const icon = result?.worked ? (
    <Check aria-hidden className="size-4 text-ok" />
  ) : (
    <Copy aria-hidden className="size-4" />
  );
  const action = { disabled, onClick: () => void copy() };
  if (props.showsLabel)
    return (
      <Button size="sm" className="shrink-0" {...action}>
        {icon} {said}
      </Button>
    );
  return (
    <IconActionButton label={said} {...action}>
      {icon}
    </IconActionButton>
  );
}
