import { buildReportSection, type ReportSection } from './document.ts';
import { type InlineText, inlineCode, inlineLink, inlineText, joinInline, toMarkdown } from './inline.ts';

/**
 * Identifies a comment or commit status that was posted for the same Deployment in another cluster, when neither
 * cluster has a name. A recreated namespace also counts as another cluster.
 */
export type OtherClusterReport = {
  /** The namespace and name of the Deployment, such as `shop/checkout`. */
  readonly deployment: string;
} & (
  | { readonly kind: 'comment'; readonly url: string | null }
  /** `taken` is the name of the other cluster's commit status, and `own` is the name of this cluster's. */
  | { readonly kind: 'status'; readonly taken: string; readonly own: string }
);

const OTHER_CLUSTER_TEXT = 'is also released in another cluster, or its namespace was recreated';

const describeOtherClusterReportLocation = (report: OtherClusterReport): InlineText => {
  if (report.kind === 'status')
    return inlineText`The other release has the commit status ${inlineCode(report.taken)}, this one ${inlineCode(report.own)}.`;
  const comment = 'its own comment';
  return inlineText`The other release has ${report.url === null ? comment : inlineLink(comment, report.url)}.`;
};

const NAME_CLUSTERS_ADVICE = inlineText`To tell them apart, name each cluster in its workflow: ${inlineCode('cluster-name: NAME')}`;

/**
 * Warns that another cluster also reports on this Deployment, so that readers do not mistake this report for the only
 * one.
 */
export const buildOtherClusterSection = (reports: readonly OtherClusterReport[]): ReportSection | null => {
  const lines = [...Map.groupBy(reports, ({ deployment }) => deployment)].map(([deployment, deploymentReports]) => {
    const warning = inlineText`⚠️ ${inlineCode(deployment)} ${OTHER_CLUSTER_TEXT}.`;
    return toMarkdown(
      joinInline([warning, ...deploymentReports.map(describeOtherClusterReportLocation), NAME_CLUSTERS_ADVICE], ' '),
    );
  });
  return buildReportSection(null, lines);
};

/** Formats the warning about another cluster's report for the job log, which cannot show Markdown links. */
export const formatOtherClusterWarning = (report: OtherClusterReport): string => {
  let place = 'has its own comment';
  if (report.kind === 'status') place = `has the commit status \`${report.taken}\`; this one's is \`${report.own}\``;
  else if (report.url !== null) place += `: ${report.url}`;
  return `${report.deployment} ${OTHER_CLUSTER_TEXT}. The other release ${place}. To tell them apart, name each cluster in its workflow: \`cluster-name: NAME\``;
};
