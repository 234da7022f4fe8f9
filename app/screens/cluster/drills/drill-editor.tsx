/**
 * CodeMirror for a drill's file. It lives in a shadow tree: there it applies its styles through the CSSOM, whereas in the
 * document it would write a style element, which the content security policy blocks.
 */
import { autocompletion, type CompletionSource, snippetCompletion } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { lintGutter, setDiagnostics } from '@codemirror/lint';
import { EditorView, highlightActiveLineGutter, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useEffect, useEffectEvent, useRef } from 'react';
import { drillCompletionsAt, type DrillVocabulary } from './completion.ts';

export interface EditorDiagnostic {
  readonly line: number;
  readonly message: string;
}

/** `text` is read only once: give the editor another `key` for another text. */
export default function DrillEditor(props: {
  text: string;
  /** null: not loaded yet. */
  vocabulary: DrillVocabulary | null;
  marks: readonly EditorDiagnostic[];
  onChange: (text: string) => void;
}) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const firstText = useRef(props.text);
  const onChange = useEffectEvent(props.onChange);
  const complete = useEffectEvent<CompletionSource>(({ state, pos }) => {
    if (props.vocabulary === null) return null;
    const { typed, options } = drillCompletionsAt(state.sliceDoc(0, pos), props.vocabulary);
    return { from: pos - typed, options: options.map(({ template, ...shown }) => snippetCompletion(template, shown)) };
  });
  useEffect(() => {
    if (host.current === null) return;
    const root = host.current.shadowRoot ?? host.current.attachShadow({ mode: 'open' });
    const extensions = [
      lintGutter(),
      lineNumbers(),
      highlightActiveLineGutter(),
      history(),
      yaml(),
      autocompletion({ override: [(context) => complete(context)], icons: false, maxRenderedOptions: 10 }),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      editorStyle,
      typeOverSelection,
      EditorView.lineWrapping,
      // Plain text, because Chromium keeps the look of edited rich text in style attributes, which the policy blocks.
      EditorView.contentAttributes.of({ 'aria-label': 'Drill file', tabindex: '0', contenteditable: 'plaintext-only' }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
    ];
    const editor = new EditorView({ root, parent: root, doc: firstText.current, extensions });
    view.current = editor;
    return () => editor.destroy();
  }, []);
  useEffect(() => {
    if (view.current === null) return;
    const { state } = view.current;
    const diagnostics = props.marks.map(({ line, message }) => {
      const { to, text } = state.doc.line(Math.min(line, state.doc.lines));
      return { from: to - text.trimStart().length, to, severity: 'error' as const, message };
    });
    view.current.dispatch(setDiagnostics(state, diagnostics));
  }, [props.marks]);
  return <div ref={host} className="h-full" data-testid="drill-editor" />;
}

/** If Chromium replaces a selection itself, it writes a style attribute, which violates the content security policy. */
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

const colour = (name: string) => `var(--color-${name})`;

/** The editor in the console's colours. They are variables, so it follows the theme. */
const editorStyle = [
  EditorView.theme({
    '&': { height: '100%', fontSize: '12px', color: colour('text'), backgroundColor: colour('bg') },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { fontFamily: 'var(--font-mono)', lineHeight: '20px', scrollbarWidth: 'thin' },
    '.cm-content': { padding: '8px 0', caretColor: colour('text') },
    '.cm-gutters': { border: 'none', color: colour('faint'), backgroundColor: colour('bg') },
    '.cm-lineNumbers .cm-gutterElement': { minWidth: '16px', padding: '0 6px 0 0' },
    '.cm-activeLineGutter': { color: colour('text'), backgroundColor: 'transparent' },
    '.cm-lintRange-error': { backgroundColor: colour('badwash') },
    '.cm-snippetField': { backgroundColor: colour('accentwash') },
    '.cm-tooltip': {
      border: `1px solid ${colour('edge')}`,
      borderRadius: '6px',
      overflow: 'hidden',
      backgroundColor: colour('panel'),
    },
    '.cm-tooltip.cm-tooltip-autocomplete > ul': {
      fontFamily: 'var(--font-mono)',
      maxHeight: 'none',
    },
    '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 8px' },
    '.cm-tooltip-autocomplete ul li[aria-selected]': { color: colour('text'), backgroundColor: colour('accentwash') },
    '.cm-completionDetail': {
      marginLeft: '12px',
      color: colour('dim'),
      fontFamily: 'var(--font-sans)',
      fontStyle: 'normal',
    },
    '.cm-diagnostic': { maxWidth: '420px', fontFamily: 'var(--font-sans)' },
    '.cm-diagnostic-error': { borderLeftColor: colour('bad') },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.definition(tags.propertyName), color: colour('accent') },
      { tag: [tags.comment, tags.separator], color: colour('faint') },
    ]),
  ),
];
