/** Escapes `&`, `<` and `>` for HTML content and for Slack text. Slack supports only these three entities. */
export const escapeHtmlText = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
