import { type Reading, textOf } from '../text/fields.ts';
import { addressWarnings } from './normalise-address.ts';
import { headerWarnings } from './prometheus-headers.ts';
import { scrapeWarnings } from './scrape.ts';

const WARNINGS: Readonly<Record<string, (text: string) => readonly string[]>> = {
  prometheus: addressWarnings,
  'store-url': addressWarnings,
  scrape: scrapeWarnings,
  'prometheus-headers': headerWarnings,
  'store-headers': headerWarnings,
  'web-headers': headerWarnings,
  'events-headers': headerWarnings,
};

/** Addresses and headers that are not used as written, or that look like a mistake. No value is quoted. */
export const warnOfSources = (reading: Reading): void => {
  for (const [name, warningsFor] of Object.entries(WARNINGS)) {
    const tree = reading.given(name)?.tree;
    if (tree?.kind === 'scalar' && textOf(reading, name) !== null)
      for (const warning of warningsFor(tree.text)) reading.warn(`\`${name}\`: ${warning}`);
  }
};
