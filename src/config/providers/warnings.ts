import type { RuleId } from '../../findings/catalog/index.ts';
import { type Reading, textOf } from '../text/fields.ts';
import { addressWarnings } from './normalise-address.ts';
import { headerWarnings } from './prometheus-headers.ts';
import { scrapeWarnings } from './scrape.ts';

const WARNINGS: Readonly<Record<string, readonly [RuleId, (text: string) => readonly string[]]>> = {
  prometheus: ['address-normalised', addressWarnings],
  'store-url': ['address-normalised', addressWarnings],
  scrape: ['scrape-address-normalised', scrapeWarnings],
  'prometheus-headers': ['headers-suspect', headerWarnings],
  'store-headers': ['headers-suspect', headerWarnings],
  'web-headers': ['headers-suspect', headerWarnings],
  'events-headers': ['headers-suspect', headerWarnings],
};

/** Addresses and headers that are not used as written, or that look like a mistake. No value is quoted. */
export const warnOfSources = (reading: Reading): void => {
  for (const [name, [rule, warningsFor]] of Object.entries(WARNINGS)) {
    const tree = reading.given(name)?.tree;
    if (tree?.kind === 'scalar' && textOf(reading, name) !== null)
      for (const warning of warningsFor(tree.text)) reading.warn(rule, `\`${name}\`: ${warning}`);
  }
};
