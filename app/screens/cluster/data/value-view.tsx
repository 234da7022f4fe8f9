import { useState } from 'react';
import {
  bytesOfBase64,
  hexDump,
  prettyJson,
  decodeIfText,
  type ValueDisplayFormat,
} from '../../../../electron/shared/value-text.ts';
import { cn } from '../../../ui/class-names.ts';
import { CopyButton } from '../../../ui/copy-button.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';

/** Shows a value as JSON, text or bytes. */
export function KeyValueView({ value, isCut, className }: { value: string; isCut: boolean; className?: string }) {
  const [wanted, setWanted] = useState<ValueDisplayFormat | null>(null);
  const bytes = bytesOfBase64(value);
  const text = decodeIfText(bytes, isCut);
  const json = text === null || isCut ? null : prettyJson(text);
  const forms: { value: ValueDisplayFormat; label: string }[] = [
    ...(json === null ? [] : [{ value: 'json', label: 'JSON' } as const]),
    ...(text === null ? [] : [{ value: 'text', label: 'Text' } as const]),
    { value: 'hex', label: 'Bytes' },
  ];
  const form = forms.find((each) => each.value === wanted)?.value ?? forms[0]?.value ?? 'hex';
  if (bytes.length === 0) return <p className="text-dim">The key exists, but its value is empty.</p>;
  return (
    <div className={cn('flex min-h-0 flex-col gap-2', className)}>
      <div className="flex items-center justify-between">
        <SegmentedControl label="Show the value as" value={form} options={forms} onChange={setWanted} />
        {/* Copies the original text, not the indented one. */}
        <CopyButton
          label={text === null ? 'Copy the value as base64' : 'Copy the value'}
          text={text ?? value}
          disabled={isCut}
        />
      </div>
      <ScrollRegion
        label="Value"
        className="min-h-0 flex-1 overflow-auto rounded-lg border border-line bg-bg p-3 -outline-offset-2"
      >
        <pre
          data-testid="key-value"
          className={cn('font-mono text-xs leading-relaxed', form === 'text' && 'break-words whitespace-pre-wrap')}
        >
          {form === 'json' ? json : form === 'text' ? text : hexDump(bytes)}
        </pre>
      </ScrollRegion>
    </div>
  );
}
