import { createHash } from 'node:crypto';
import type { Ms } from '../../util/units.ts';
import { STANDINGS, WORST_FIRST } from '../clusters.ts';
import { safeUrl, visible } from '../escape.ts';
import { runLink, toPlain } from '../inline.ts';
import { instant, isoTime } from '../numbers.ts';
import type { History, Open, Past, Snapshot } from './snapshot.ts';

/** Markup that is ours. */
interface Html {
  readonly markup: string;
}

type Value = string | number | null | Html | readonly Value[];

const markupOf = (value: Value): string => {
  if (value === null) return '';
  if (typeof value === 'object') return 'markup' in value ? value.markup : value.map(markupOf).join('');
  return visible(String(value)).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
};

/** What stands in the template is ours; strings put in are hostile text, safe in elements and in quoted attributes. */
const html = (strings: TemplateStringsArray, ...values: readonly Value[]): Html => ({
  markup: strings.map((text, index) => `${text}${markupOf(values[index] ?? null)}`).join(''),
});

const STYLE = `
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

/** The page is whole without it. A schedule may stop without a word, and only the reader's clock can tell. */
const SCRIPT = `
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

const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/** One file that asks nobody for anything, and in which nothing runs but the script above. */
const framed = (title: string, body: Html): string =>
  html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; base-uri 'none'; style-src ${hashOf(STYLE)}; script-src ${hashOf(SCRIPT)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${title}</title>
<style>${{ markup: STYLE }}</style>
</head>
<body>
<main>${body}</main>
<script>${{ markup: SCRIPT }}</script>
</body>
</html>
`.markup;

export interface PageParts {
  /** At least one. */
  readonly snapshots: readonly Snapshot[];
  readonly history: History;
  /** Clusters in the order of their waves. */
  readonly expected: readonly string[];
  readonly problems: readonly string[];
}

type Placed<Value> = Value & { readonly cluster: string };

const MOST_PAST = 300;

const nameOf = ({ namespace, deployment }: Pick<Open, 'namespace' | 'deployment'>): string =>
  `${namespace}/${deployment}`;

const timeOf = (at: Ms): Html => html`<time datetime="${isoTime(at)}">${instant(at, 0)}</time>`;

const runOf = (url: string | null): Html | null => {
  const link = runLink(url ?? '');
  return link === null ? null : html`<a href="${safeUrl(url ?? '')}" rel="noreferrer">${toPlain(link)}</a>`;
};

const footOf = (parts: readonly (Html | string | null)[]): Html => {
  const given = parts.filter((part) => part !== null && part !== '');
  return html`<p class="soft">${given.map((part, index) => (index === 0 ? part : html` · ${part}`))}</p>`;
};

const itemOf = (one: Placed<Open> | Past, body: Html): Html => {
  const { state, words } = STANDINGS[one.standing];
  const where = one.cluster === '' ? null : html` <span>in ${one.cluster}</span>`;
  return html`<li class="${state}"><div class="head"><h3>${nameOf(one)}${where}</h3> <b>${words}</b></div> ${body}</li>\n`;
};

const openItem = (one: Placed<Open>): Html => {
  const { versions, percent, step, savedAt, text, runUrl } = one;
  const share = percent === null ? 'weight unknown' : `${percent}% on the new version`;
  const bar = percent === null ? null : html`<progress max="100" value="${percent}" aria-label="${share}"></progress>`;
  const foot = footOf([step && `step ${step}`, savedAt === null ? null : timeOf(savedAt), runOf(runUrl)]);
  return itemOf(one, html`<p>${versions && `${versions} · `}${share}</p> ${bar} <p>${text}</p> ${foot}`);
};

const pastItem = (one: Past): Html =>
  itemOf(
    one,
    html`<p>${one.text}</p> ${footOf([timeOf(one.at), `${one.commit.slice(0, 7)} ${one.title}`, runOf(one.runUrl)])}`,
  );

const stableItem = ([name, all]: readonly [string, readonly Placed<Snapshot['stable'][number]>[]]): Html => {
  const differs = new Set(all.flatMap(({ version }) => version ?? [])).size > 1;
  const lines = all.map(
    ({ cluster, version }) => html`<div><dt>${cluster}</dt> <dd>${version ?? 'unknown'}</dd></div> `,
  );
  const head = html`<div class="head"><h3>${name}</h3> ${differs ? html`<b>differs</b>` : null}</div>`;
  return html`<li class="${differs ? 'pending' : ''}">${head} <dl>${lines}</dl></li>\n`;
};

const once = <Value>(all: readonly Value[], keyOf: (value: Value) => string): readonly Value[] => [
  ...new Map(all.map((one) => [keyOf(one), one])).values(),
];

/** Two steps may have looked at the same namespace. */
const ofAll = <Value extends Pick<Open, 'namespace' | 'deployment'>>(
  snapshots: readonly Snapshot[],
  pick: (snapshot: Snapshot) => readonly Value[] | null,
): readonly Placed<Value>[] =>
  once(
    snapshots.flatMap((snapshot) => (pick(snapshot) ?? []).map((one) => ({ ...one, cluster: snapshot.cluster }))),
    (one) => `${one.cluster} ${nameOf(one)}`,
  ).toSorted((one, other) => nameOf(one).localeCompare(nameOf(other), 'en'));

const sectionOf = (
  title: string,
  form: 'cards' | 'rows',
  items: readonly Html[],
  note: string | null = null,
): Html | null =>
  items.length === 0 && note === null
    ? null
    : html`<section aria-label="${title}"><h2>${title}</h2>\n<ul class="${form}">${items}</ul>${note === null ? null : footOf([note])}</section>\n`;

const pastSection = ({ rollouts, reach }: History): Html | null => {
  if (reach === null) return null;
  const all = once(rollouts, (one) => JSON.stringify(one)).toSorted((one, other) => other.at - one.at);
  const count = all.length > MOST_PAST ? `The newest ${MOST_PAST} of ${all.length}` : all.length || 'None';
  return sectionOf('Past', 'rows', all.slice(0, MOST_PAST).map(pastItem), `${count} found in ${reach}.`);
};

/** A cluster that was not read is not one in which nothing is open. */
const titleOf = (open: readonly Open[], unread: number): string => {
  const halted = open.filter(({ standing }) => standing === 'halted').length;
  const count = open.length === 1 ? '1 rollout is open' : `${open.length} rollouts are open`;
  const none = unread === 0 ? 'No rollout is open' : 'No open rollout was seen';
  return [
    open.length === 0 ? none : count,
    ...(halted === 0 ? [] : [`${halted} ${halted === 1 ? 'needs' : 'need'} manual action`]),
    ...(unread === 0 ? [] : [`${unread} ${unread === 1 ? 'cluster was' : 'clusters were'} not read`]),
  ].join(', ');
};

/** Open rollouts with the worst first, what stable runs in each cluster, and past rollouts. */
export const renderPage = ({ snapshots: found, history, expected, problems }: PageParts): string => {
  const names = [...new Set([...expected, ...found.map(({ cluster }) => cluster).sort()])];
  const snapshots = names.flatMap((name) => found.filter(({ cluster }) => cluster === name));
  const silent = expected.filter((name) => !found.some(({ cluster }) => cluster === name));
  const unread = new Set([...silent, ...found.filter(({ open }) => open === null).map(({ cluster }) => cluster)]);
  const rank = ({ standing }: Open): number => WORST_FIRST.indexOf(standing);
  const open = ofAll(snapshots, (one) => one.open).toSorted((one, other) => rank(one) - rank(other));
  const stable = Map.groupBy(
    ofAll(snapshots, (one) => one.stable),
    nameOf,
  );
  const notices = [
    ...silent.map((name) => `${name} was not read. No step has added it to this page.`),
    ...[...snapshots, history, { problems }].flatMap((one) => one.problems),
  ];
  const scopes = [...Map.groupBy(snapshots, ({ scope }) => scope)].map(
    ([scope, all]) => `${scope} in ${all.map(({ cluster }) => cluster).join(', ')}`,
  );
  const at = Math.min(...snapshots.map((one) => one.at));
  const title = titleOf(open, Math.max(unread.size, problems.length));
  return framed(
    title,
    html`<h1>${title}</h1>
${footOf([html`As of ${timeOf(at)}`, ...scopes])}
<p id="old" class="notice" data-at="${at}" hidden>This page is more than two hours old. Reload it, or check the workflow that writes it.</p>
${[...new Set(notices)].map((text) => html`<p class="notice">${text}</p>\n`)}
<input id="filter" type="search" aria-label="Filter" placeholder="Filter by name, cluster or version" autocapitalize="none" hidden>
<p id="none" class="soft" role="status" hidden>No matches.</p>
${sectionOf('Open', 'cards', open.map(openItem))}${sectionOf('Stable versions', 'cards', [...stable].map(stableItem))}${pastSection(history)}`,
  );
};
