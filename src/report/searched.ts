import type { SearchScope } from '../base/model/outcome.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';
import type { ReportSubject } from './subject.ts';

export const describeSearchScope = ({ server, namespace, deployments }: SearchScope): InlineText => {
  const namespaceText = namespace === '*' ? inlineText`all namespaces` : inlineText`namespace ${inlineCode(namespace)}`;
  const names = joinInline(
    deployments.map((name) => inlineCode(name)),
    ', ',
  );
  const deploymentText = deployments.length === 0 ? inlineText`all Deployments` : inlineText`Deployment ${names}`;
  return inlineText`Searched: cluster ${inlineCode(server)}, ${namespaceText}, ${deploymentText}`;
};

export const buildSearchScopeSection = (subject: ReportSubject): ReportSection | null =>
  'searchScope' in subject ? buildReportSection(null, [toMarkdown(describeSearchScope(subject.searchScope))]) : null;
