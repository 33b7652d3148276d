import { createHash } from 'node:crypto';
import { type Html, html } from './html.ts';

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
export const framed = (title: string, body: Html): string =>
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
