import { createHash } from 'node:crypto';
import type { Ms } from '../../base/util/units.ts';
import { RELEASE_STATUS_DISPLAY, RELEASE_STATUSES_WORST_FIRST } from '../clusters.ts';
import { revealInvisibleCharacters, toSafeLinkUrl } from '../escape.ts';
import { buildWorkflowRunLink, toPlainText } from '../inline.ts';
import { formatIsoTimestamp, formatUtcTimeToMinute } from '../numbers.ts';
import type { OpenRolloutSummary, PastRolloutSummary, StatusPageHistory, StatusPageSnapshot } from './snapshot.ts';

/** HTML that is trusted or already escaped. */
interface Html {
  readonly markup: string;
}

type HtmlValue = string | number | null | Html | readonly HtmlValue[];

const toEscapedMarkup = (value: HtmlValue): string => {
  if (value === null) return '';
  if (typeof value === 'object') return 'markup' in value ? value.markup : value.map(toEscapedMarkup).join('');
  return revealInvisibleCharacters(String(value)).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
};

/**
 * A template tag for HTML. The template is trusted, and interpolated strings are escaped so that they are safe in
 * elements and in quoted attributes.
 */
const safeHtml = (strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Html => ({
  markup: strings.map((text, index) => `${text}${toEscapedMarkup(values[index] ?? null)}`).join(''),
});

const PAGE_STYLE = `
:root { color-scheme: light dark; --page: #f6f8fa; --card: #fff; --text: #1f2328; --soft: #59636e; --line: #d1d9e0;
  --link: #0860ca; --success: #1a7336; --pending: #8a5c00; --failure: #c4202b }
@media (prefers-color-scheme: dark) { :root { --page: #0d1117; --card: #161b22; --text: #f0f6fc; --soft: #a2abb5;
  --line: #3d444d; --link: #6cb0ff; --success: #56d364; --pending: #e3b341; --failure: #ff8580 } }
* { box-sizing: border-box; margin: 0 }
[hidden] { display: none !important }
body { font: 16px/1.45 system-ui, sans-serif; background: var(--page); color: var(--text); overflow-wrap: anywhere }
main { max-width: 66rem; margin: auto; padding: 1.25rem 1rem 2rem }
h1 { font-size: 1.5rem; line-height: 1.25 } h2 { font-size: 1.15rem; margin: 1.5rem 0 .5rem } h3 { font-size: 1rem }
ul { list-style: none; padding: 0; display: grid; gap: .5rem; grid-template-columns: minmax(0, 1fr) }
.cards { grid-template-columns: repeat(auto-fit, minmax(min(19rem, 100%), 1fr)) }
li, .notice { background: var(--card); border: 1px solid var(--line); border-radius: 6px; padding: .6rem .8rem;
  border-left: 4px solid var(--tone, var(--line)) }
.success { --tone: var(--success) } .pending { --tone: var(--pending) } .failure, .error, .notice { --tone: var(--failure) }
.notice { margin-top: .5rem }
.head, dl div { display: flex; justify-content: space-between; gap: .75rem }
.head b { color: var(--tone); white-space: nowrap }
.soft, dt, h3 span { color: var(--soft); font-weight: normal } .soft { font-size: .875rem }
dd { text-align: right } h3 span { display: inline-block } ul + p { margin-top: .5rem }
a { color: var(--link); display: inline-block; padding: .75rem .25rem; margin: -.75rem -.25rem }
progress { display: block; width: 100%; accent-color: var(--tone) }
input { width: 100%; min-height: 44px; margin-top: 1rem; padding: 0 .8rem; font: inherit; color: inherit;
  background: var(--card); border: 1px solid var(--soft); border-radius: 6px }
::placeholder { color: var(--soft) }
@media (min-width: 50rem) { .rows li { display: grid; grid-template-columns: 22rem 1fr; column-gap: 1.5rem }
  .rows .head { grid-row: span 2 } }
`;

/**
 * The status page's optional script, which adds a filter and warns if the page is outdated. The scheduled workflow that
 * builds the page can stop silently, and only the clock in the reader's browser reveals that.
 */
const PAGE_SCRIPT = `
const [filter, none, old] = ['filter', 'none', 'old'].map((id) => document.getElementById(id));
const items = [...document.querySelectorAll('li')];
const apply = () => {
  const words = filter.value.toLowerCase().split(' ').filter(Boolean);
  for (const item of items) item.hidden = !words.every((word) => item.textContent.toLowerCase().includes(word));
  for (const part of document.querySelectorAll('section')) part.hidden = words.length > 0 && !part.querySelector('li:not([hidden])');
  none.hidden = words.length === 0 || items.some((item) => !item.hidden);
};
filter.hidden = false;
filter.value = new URLSearchParams(location.hash.slice(1)).get('q') ?? '';
filter.addEventListener('input', () => {
  apply();
  history.replaceState(null, '', '#' + new URLSearchParams({ q: filter.value }));
});
apply();
const age = () => { old.hidden = Date.now() - old.dataset.at < 2 * 3600000; };
age();
setInterval(age, 60000);
`;

const computeCspHash = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/**
 * Renders the status page as one self-contained file. Its Content Security Policy allows no network requests and only
 * the page's own script.
 */
const renderHtmlDocument = (title: string, body: Html): string =>
  safeHtml`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; base-uri 'none'; style-src ${computeCspHash(PAGE_STYLE)}; script-src ${computeCspHash(PAGE_SCRIPT)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${title}</title>
<style>${{ markup: PAGE_STYLE }}</style>
</head>
<body>
<main>${body}</main>
<script>${{ markup: PAGE_SCRIPT }}</script>
</body>
</html>
`.markup;

export interface StatusPageInput {
  /** The state of each cluster's rollouts to show on the status page. There must be at least one. */
  readonly snapshots: readonly StatusPageSnapshot[];
  readonly history: StatusPageHistory;
  /** The names of the expected clusters, in the order of their waves. */
  readonly expectedClusters: readonly string[];
  readonly problems: readonly string[];
}

type WithCluster<Value> = Value & { readonly cluster: string };

const MAX_PAST_ROLLOUTS = 300;

const formatNamespacedName = ({
  namespace,
  deployment,
}: Pick<OpenRolloutSummary, 'namespace' | 'deployment'>): string => `${namespace}/${deployment}`;

const renderTimeElement = (at: Ms): Html =>
  safeHtml`<time datetime="${formatIsoTimestamp(at)}">${formatUtcTimeToMinute(at, 0)}</time>`;

const renderRunLink = (url: string | null): Html | null => {
  const link = buildWorkflowRunLink(url ?? '');
  return link === null
    ? null
    : safeHtml`<a href="${toSafeLinkUrl(url ?? '')}" rel="noreferrer">${toPlainText(link)}</a>`;
};

const renderFooterLine = (parts: readonly (Html | string | null)[]): Html => {
  const nonEmptyParts = parts.filter((part) => part !== null && part !== '');
  return safeHtml`<p class="soft">${nonEmptyParts.map((part, index) => (index === 0 ? part : safeHtml` · ${part}`))}</p>`;
};

const renderRolloutListItem = (rollout: WithCluster<OpenRolloutSummary> | PastRolloutSummary, body: Html): Html => {
  const { state, words } = RELEASE_STATUS_DISPLAY[rollout.standing];
  const clusterLabel = rollout.cluster === '' ? null : safeHtml` <span>in ${rollout.cluster}</span>`;
  return safeHtml`<li class="${state}"><div class="head"><h3>${formatNamespacedName(rollout)}${clusterLabel}</h3> <b>${words}</b></div> ${body}</li>\n`;
};

const renderOpenRolloutItem = (rollout: WithCluster<OpenRolloutSummary>): Html => {
  const { versions, percent, step, savedAt, text, runUrl } = rollout;
  const share = percent === null ? 'weight unknown' : `${percent}% on the new version`;
  const bar =
    percent === null ? null : safeHtml`<progress max="100" value="${percent}" aria-label="${share}"></progress>`;
  const footer = renderFooterLine([
    step && `step ${step}`,
    savedAt === null ? null : renderTimeElement(savedAt),
    renderRunLink(runUrl),
  ]);
  return renderRolloutListItem(
    rollout,
    safeHtml`<p>${versions && `${versions} · `}${share}</p> ${bar} <p>${text}</p> ${footer}`,
  );
};

const renderPastRolloutItem = (rollout: PastRolloutSummary): Html =>
  renderRolloutListItem(
    rollout,
    safeHtml`<p>${rollout.text}</p> ${renderFooterLine([renderTimeElement(rollout.at), `${rollout.commit.slice(0, 7)} ${rollout.title}`, renderRunLink(rollout.runUrl)])}`,
  );

const renderStableVersionsItem = ([name, clusterVersions]: readonly [
  string,
  readonly WithCluster<StatusPageSnapshot['stable'][number]>[],
]): Html => {
  const doVersionsDiffer = new Set(clusterVersions.flatMap(({ version }) => version ?? [])).size > 1;
  const lines = clusterVersions.map(
    ({ cluster, version }) => safeHtml`<div><dt>${cluster}</dt> <dd>${version ?? 'unknown'}</dd></div> `,
  );
  const header = safeHtml`<div class="head"><h3>${name}</h3> ${doVersionsDiffer ? safeHtml`<b>differs</b>` : null}</div>`;
  return safeHtml`<li class="${doVersionsDiffer ? 'pending' : ''}">${header} <dl>${lines}</dl></li>\n`;
};

const dedupeByKey = <Value>(values: readonly Value[], getKey: (value: Value) => string): readonly Value[] => [
  ...new Map(values.map((value) => [getKey(value), value])).values(),
];

/**
 * Collects the status page's entries from all clusters. Duplicates are removed, because two workflow steps may have
 * read the same namespace.
 */
const collectStatusPageEntries = <Value extends Pick<OpenRolloutSummary, 'namespace' | 'deployment'>>(
  snapshots: readonly StatusPageSnapshot[],
  pick: (snapshot: StatusPageSnapshot) => readonly Value[] | null,
): readonly WithCluster<Value>[] =>
  dedupeByKey(
    snapshots.flatMap((snapshot) => (pick(snapshot) ?? []).map((entry) => ({ ...entry, cluster: snapshot.cluster }))),
    (entry) => `${entry.cluster} ${formatNamespacedName(entry)}`,
  ).toSorted((a, b) => formatNamespacedName(a).localeCompare(formatNamespacedName(b), 'en'));

const renderPageSection = (
  title: string,
  layout: 'cards' | 'rows',
  items: readonly Html[],
  note: string | null = null,
): Html | null => {
  if (items.length === 0 && note === null) return null;
  const footer = note === null ? null : renderFooterLine([note]);
  return safeHtml`<section aria-label="${title}"><h2>${title}</h2>\n<ul class="${layout}">${items}</ul>${footer}</section>\n`;
};

const renderPastRolloutsSection = ({ rollouts, reach }: StatusPageHistory): Html | null => {
  if (reach === null) return null;
  const pastRollouts = dedupeByKey(rollouts, (a) => JSON.stringify(a)).toSorted((a, b) => b.at - a.at);
  const count =
    pastRollouts.length > MAX_PAST_ROLLOUTS
      ? `The newest ${MAX_PAST_ROLLOUTS} of ${pastRollouts.length}`
      : pastRollouts.length || 'None';
  return renderPageSection(
    'Past',
    'rows',
    pastRollouts.slice(0, MAX_PAST_ROLLOUTS).map(renderPastRolloutItem),
    `${count} found in ${reach}.`,
  );
};

/**
 * Formats the status page's title. It also counts the clusters that were not read, because they may have open rollouts
 * too.
 */
const formatStatusPageTitle = (open: readonly OpenRolloutSummary[], unreadClusterCount: number): string => {
  const clauses: string[] = [];
  if (open.length === 0) clauses.push(unreadClusterCount === 0 ? 'No rollout is open' : 'No open rollout was seen');
  else clauses.push(open.length === 1 ? '1 rollout is open' : `${open.length} rollouts are open`);
  const haltedCount = open.filter(({ standing }) => standing === 'halted').length;
  if (haltedCount > 0) clauses.push(`${haltedCount} ${haltedCount === 1 ? 'needs' : 'need'} manual action`);
  if (unreadClusterCount > 0)
    clauses.push(`${unreadClusterCount} ${unreadClusterCount === 1 ? 'cluster was' : 'clusters were'} not read`);
  return clauses.join(', ');
};

/** Renders the status page: open rollouts with the worst first, stable's version in each cluster, and past rollouts. */
export const renderStatusPage = ({
  snapshots: allSnapshots,
  history,
  expectedClusters,
  problems,
}: StatusPageInput): string => {
  const names = [...new Set([...expectedClusters, ...allSnapshots.map(({ cluster }) => cluster).sort()])];
  const snapshots = names.flatMap((name) => allSnapshots.filter(({ cluster }) => cluster === name));
  const missingClusters = expectedClusters.filter((name) => !allSnapshots.some(({ cluster }) => cluster === name));
  const unreadClusters = new Set([
    ...missingClusters,
    ...allSnapshots.filter(({ open }) => open === null).map(({ cluster }) => cluster),
  ]);
  const rankByStatus = ({ standing }: OpenRolloutSummary): number => RELEASE_STATUSES_WORST_FIRST.indexOf(standing);
  const open = collectStatusPageEntries(snapshots, (a) => a.open).toSorted((a, b) => rankByStatus(a) - rankByStatus(b));
  const stable = Map.groupBy(
    collectStatusPageEntries(snapshots, (snapshot) => snapshot.stable),
    formatNamespacedName,
  );
  const notices = [
    ...missingClusters.map((name) => `${name} was not read. No step has added it to this page.`),
    ...[...snapshots, history, { problems }].flatMap((source) => source.problems),
  ];
  const scopes = [...Map.groupBy(snapshots, ({ scope }) => scope)].map(
    ([scope, scopeSnapshots]) => `${scope} in ${scopeSnapshots.map(({ cluster }) => cluster).join(', ')}`,
  );
  const at = Math.min(...snapshots.map((snapshot) => snapshot.at));
  const title = formatStatusPageTitle(open, Math.max(unreadClusters.size, problems.length));
  return renderHtmlDocument(
    title,
    safeHtml`<h1>${title}</h1>
${renderFooterLine([safeHtml`As of ${renderTimeElement(at)}`, ...scopes])}
<p id="old" class="notice" data-at="${at}" hidden>This page is more than two hours old. Reload it, or check the workflow that writes it.</p>
${[...new Set(notices)].map((text) => safeHtml`<p class="notice">${text}</p>\n`)}
<input id="filter" type="search" aria-label="Filter" placeholder="Filter by name, cluster or version" autocapitalize="none" hidden>
<p id="none" class="soft" role="status" hidden>No matches.</p>
${renderPageSection('Open', 'cards', open.map(renderOpenRolloutItem))}${renderPageSection('Stable versions', 'cards', [...stable].map(renderStableVersionsItem))}${renderPastRolloutsSection(history)}`,
  );
};
