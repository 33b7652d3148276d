import { withDocsLinks } from './docs-links.ts';
import { type InlineText, toMarkdown } from './inline.ts';

/** A report as a headline and Markdown sections. Sections with a title can be collapsed. */
export interface ReportDocument {
  readonly headline: string;
  readonly sections: readonly ReportSection[];
  /** The base URL for links to the manual. Null if its pages are not linked. */
  readonly actionUrl: string | null;
}

export interface ReportSection {
  /** The title of a collapsible section. Null if the section is always visible. */
  readonly title: InlineText | null;
  readonly body: string;
  /** True for charts, which only get the space that the text leaves. */
  readonly isChart?: true;
  /** True if a collapsible section starts expanded. */
  readonly isOpen?: boolean;
}

export interface SizeLimit {
  readonly maximum: number;
  readonly measure: (text: string) => number;
}

/**
 * GitHub rejects a comment of more than 65,536 characters with status 422. The limit here is lower, to leave room for
 * the hidden HTML comment that identifies the report.
 */
export const COMMENT_SIZE_LIMIT: SizeLimit = { maximum: 64_000, measure: (text) => text.length };
/** GitHub does not show a step summary that is larger than 1 MiB. */
export const SUMMARY_SIZE_LIMIT: SizeLimit = { maximum: 900_000, measure: (text) => Buffer.byteLength(text, 'utf8') };

export const buildReportSection = (
  title: InlineText | null,
  blocks: readonly (string | null)[],
): ReportSection | null => {
  const body = blocks.filter((block) => block !== null && block !== '').join('\n\n');
  return body === '' ? null : { title, body };
};

const renderCollapsedSection = ({ title, body, isOpen }: ReportSection): string =>
  title === null
    ? body
    : `<details${isOpen ? ' open' : ''}><summary>${toMarkdown(title)}</summary>\n\n${body}\n\n</details>`;

const renderExpandedSection = ({ title, body }: ReportSection): string =>
  title === null ? body : `#### ${toMarkdown(title)}\n\n${body}`;

/**
 * Renders a report within a size limit. A section that does not fit is omitted as a whole and named in a notice, so
 * that no code block or tag is ever cut open.
 */
export const renderReportDocument = (
  document: ReportDocument,
  details: 'folded' | 'unfolded',
  limit: SizeLimit,
): string => {
  const headline = withDocsLinks(document.headline, document.actionUrl);
  const keptBlocks = new Map<ReportSection, string>();
  const omittedTitles: string[] = [];
  const maxSize = limit.maximum - OMISSION_NOTICE_SIZE;
  let usedSize = limit.measure(headline);
  const chartsLast = document.sections.toSorted((a, b) => Number(a.isChart ?? false) - Number(b.isChart ?? false));
  for (const reportSection of chartsLast) {
    const block = withDocsLinks(
      details === 'folded' ? renderCollapsedSection(reportSection) : renderExpandedSection(reportSection),
      document.actionUrl,
    );
    const size = limit.measure(block) + 2;
    if (usedSize + size > maxSize) {
      const untitledName = reportSection.isChart ? 'the charts' : 'the table';
      omittedTitles.push(reportSection.title === null ? untitledName : toMarkdown(reportSection.title));
      continue;
    }
    keptBlocks.set(reportSection, block);
    usedSize += size;
  }
  const blocks = [headline, ...document.sections.flatMap((section) => keptBlocks.get(section) ?? [])];
  if (omittedTitles.length > 0)
    blocks.push(`<sub>Omitted to fit GitHub's size limit: ${omittedTitles.join('; ')}.</sub>`);
  return `${blocks.join('\n\n')}\n`;
};

/**
 * The space reserved in a report for the notice that names its omitted sections. The notice always fits, because there
 * are few section titles, and they are written in this repository.
 */
const OMISSION_NOTICE_SIZE = 2_000;
