/** A text of the engine, which writes commands between backticks. */
export function TextWithInlineCode({ text, className }: { text: string; className?: string }) {
  return (
    <span className={className}>
      {Array.from(text.matchAll(/`([^`\n]+)`|[^`]+|`/g), ({ 0: plain, 1: command, index }) =>
        command === undefined ? (
          plain
        ) : (
          <code key={index} className="rounded-sm bg-raise px-1 font-mono text-[0.92em]">
            {command}
          </code>
        ),
      )}
    </span>
  );
}

/** A paragraph for each distinct text. */
export function Paragraphs({ texts, className }: { texts: readonly string[] | undefined; className?: string }) {
  return Array.from(new Set(texts), (text) => (
    <p key={text} className={className}>
      {text}
    </p>
  ));
}
