/** Between tags of HTML, and in a text of Slack, which knows these three entities and no other. */
export const htmlText = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
