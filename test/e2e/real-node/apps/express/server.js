// Express and express-prom-bundle with their defaults, and no SIGTERM handler. The image sets VERSION and FAULT.
const express = require('express');
const promBundle = require('express-prom-bundle');

/** @type {Record<string, string | undefined>} */
const { VERSION, FAULT, PAGE_SIZE, MAIL_KEY } = process.env;
// The clients see which config answered them.
const version = [VERSION, PAGE_SIZE, MAIL_KEY?.slice(0, 3)].filter(Boolean).join('+');

const app = express();
app.use(promBundle());
app.get('/healthz', (_, response) => response.send('ok'));
// An incident of this pod alone: for so many seconds, half of its requests fail.
let incidentEndsAt = 0;
app.get('/incident/:seconds', (request, response) => {
  incidentEndsAt = Date.now() + 1000 * Number(request.params.seconds);
  response.send('ok');
});
/** @type {Buffer[]} */
const leaked = [];
app.get('/api/:resource', (request, response) => {
  response.set('x-version', version);
  if (Date.now() < incidentEndsAt && Math.random() < 0.5) return void response.sendStatus(500);
  if (FAULT === 'leak') leaked.push(Buffer.alloc(16 * 2 ** 20, 1));
  if (FAULT === 'hang') return;
  if (FAULT === 'not-found') return void response.sendStatus(404);
  if (FAULT === 'empty') return void response.end();
  if (FAULT === 'unauthorized') return void response.sendStatus(401);
  const isBroken = FAULT === 'fail100' || PAGE_SIZE === '0' || (FAULT === 'fail50' && Math.random() < 0.5);
  if (isBroken || (FAULT === 'fail-pay' && request.params.resource === 'pay'))
    throw new TypeError('total is undefined');
  if (FAULT === 'caught' && Math.random() < 0.2)
    console.error('cannot save the order:', new Error('no column `total` in postgres://shop:hunter2-secret@db/orders'));
  setTimeout(() => response.json({ ok: true }), 20);
});
app.listen(8080, () => console.log('listening on 8080'));
