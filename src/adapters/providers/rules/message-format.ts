// Formats metric names, labels and values for messages, shortened and safe inside Markdown.
export const MAX_SHOWN_VALUES = 8;
const MAX_SHOWN_LENGTH = 60;
export const MAX_EXAMPLE_SERIES = 3;
export const MAX_EXAMPLE_SERIES_LENGTH = 200;

const truncateText = (text: string, maxLength = MAX_SHOWN_LENGTH): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;

/** Shortens a metric name or label value, and quotes it if necessary, because the text is untrusted. */
export const formatMetricText = (text: string): string =>
  /^[\w.:/-]+$/.test(text) ? truncateText(text) : JSON.stringify(truncateText(text.replaceAll('`', "'")));

/** Formats text as a Markdown code span. Backticks in the text are replaced, so that they cannot end the span. */
export const formatMetricCodeSpan = (text: string): string => `\`${truncateText(text.replaceAll('`', "'"))}\``;

export const formatLabelValues = (values: readonly string[]): string => {
  const shownValues = values.slice(0, MAX_SHOWN_VALUES).map(formatMetricText);
  return values.length > shownValues.length ? `${shownValues.join(', ')} and others` : shownValues.join(', ');
};

/** Formats the labels of an example series, such as `{code="200", pod="a"}`. */
export const formatSeriesLabels = (labels: readonly (readonly [name: string, value: string])[]): string =>
  truncateText(
    `{${labels.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(', ')}}`,
    MAX_EXAMPLE_SERIES_LENGTH,
  );
