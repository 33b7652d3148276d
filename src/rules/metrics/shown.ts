// Metric names, labels and values in messages: shortened, and safe inside Markdown.
export const MOST_SHOWN = 8;
const LONGEST_SHOWN = 60;
export const MOST_EXAMPLES = 3;
export const LONGEST_EXAMPLE = 200;

const cut = (text: string, most = LONGEST_SHOWN): string =>
  text.length <= most ? text : `${text.slice(0, most - 1)}…`;

/** A metric name or label value, which is untrusted. */
export const shown = (text: string): string =>
  /^[\w.:/-]+$/.test(text) ? cut(text) : JSON.stringify(cut(text.replaceAll('`', "'")));

/** Between backticks, which it cannot end. */
export const codeOf = (text: string): string => `\`${cut(text.replaceAll('`', "'"))}\``;

export const listed = (values: readonly string[]): string => {
  const some = values.slice(0, MOST_SHOWN).map(shown);
  return values.length > some.length ? `${some.join(', ')} and others` : some.join(', ');
};

/** The `where` of a finding about a metric. */
export const whereOf = ({ metric }: { readonly metric: string }): string => `metric "${metric}"`;

/** An example series: `{code="200", pod="a"}`. */
export const labelsText = (labels: readonly (readonly [name: string, value: string])[]): string =>
  cut(`{${labels.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(', ')}}`, LONGEST_EXAMPLE);
