/**
 * xterm.js writes style elements and style attributes. The content security policy blocks both, because it cannot tell
 * them from injected ones. These functions apply the same rules through the CSSOM, which only scripts can use, so the
 * policy stays strict. xterm.js 6 has no option that avoids this. It accepts no nonce for its style elements, and style
 * attributes cannot have one. Its WebGL renderer still adds a style element for the scrollbar, and without WebGL the
 * DOM renderer is needed. Its option `documentOverride` does not cover the scrollbar.
 */

/**
 * Runs `open` and turns the style elements that it creates into style sheets of the document. Returns a function that
 * removes them.
 */
export function captureStylesAsSheets(open: () => void): () => void {
  const sheets: CSSStyleSheet[] = [];
  const createElement = document.createElement.bind(document);
  document.createElement = (tag: string) => {
    if (tag !== 'style') return createElement(tag);
    const sheet = new CSSStyleSheet();
    sheets.push(sheet);
    return Object.defineProperty(createElement('span'), 'textContent', {
      set: (text: string) => {
        sheet.replaceSync(text);
      },
    });
  };
  try {
    open();
  } finally {
    Reflect.deleteProperty(document, 'createElement');
  }
  document.adoptedStyleSheets.push(...sheets);
  return () => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.includes(sheet));
  };
}

/**
 * xterm.js sets the exact colours of characters as style attributes of spans. This sets them through the CSSOM. Called
 * once.
 */
export function allowXtermSpanStyles(): void {
  HTMLSpanElement.prototype.setAttribute = function setAttribute(name: string, value: string) {
    if (name === 'style') this.style.cssText = value;
    else Element.prototype.setAttribute.call(this, name, value);
  };
}
