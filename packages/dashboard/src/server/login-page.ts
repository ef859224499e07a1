/** Renders the page for a visitor without a login. `problem` says why the last attempt failed. */
export function loginPage(takesTokens: boolean, problem: string | undefined): string {
  const ways = takesTokens
    ? ", or enter a bearer token. You then have the permissions of that token."
    : ", or enter the secret from the end of that address.";
  return `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="light dark" />
    <title>Log in to Meridian</title>
    <link rel="icon" href="data:," />
    <link rel="stylesheet" href="/assets/page.css" />
  </head>
  <body>
    <section class="login">
      <h1>Log in to Meridian</h1>
      <p>Open the address that the command printed when it started${ways}</p>
      <form method="post" action="/login">
        <label for="token">${takesTokens ? "Bearer token" : "Secret"}</label>
        <input id="token" name="token" type="password" autocomplete="off" required autofocus />
        <button type="submit">Log in</button>
      </form>
      ${problem === undefined ? "" : `<p class="bad" role="alert">${escaped(problem)}</p>`}
    </section>
  </body>
</html>
`;
}

function escaped(text: string): string {
  return text.replaceAll(/[&<>"]/g, (character) => `&#${character.codePointAt(0)};`);
}
