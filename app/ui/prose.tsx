/** A text of the engine, which writes commands between backticks. */
export function Prose({ text, className }: { text: string; className?: string }) {
  return (
    <span className={className}>
      {text.split(/`([^`\n]+)`/).map((part, at) =>
        at % 2 === 0 ? (
          part
        ) : (
          <code key={`${at} ${part}`} className="rounded-sm bg-raise px-1 font-mono text-[0.92em]">
            {part}
          </code>
        ),
      )}
    </span>
  );
}
