/** Uses a web page like a person: follows redirects, keeps cookies, and fills in forms. */
export async function browse(url: string, login: string): Promise<string> {
  const cookies = new Map<string, string>();
  let next: { readonly url: string; readonly body?: URLSearchParams } = { url };
  for (let steps = 0; steps < 30; steps += 1) {
    const response = await fetch(next.url, {
      redirect: 'manual',
      headers: { cookie: [...cookies].map((pair) => pair.join('=')).join('; ') },
      ...(next.body === undefined ? {} : { method: 'POST', body: next.body }),
    });
    for (const cookie of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/u.exec(cookie) ?? [];
      if (value === '') cookies.delete(name);
      else cookies.set(name, value);
    }
    const page = await response.text();
    const location = response.headers.get('location');
    const [form, action] = /<form[^>]*action="([^"]*)"[^]*?<\/form>/u.exec(page) ?? [];
    if (location !== null) next = { url: new URL(location, next.url).href };
    else if (form === undefined || action === undefined) return page;
    else next = { url: new URL(action, next.url).href, body: filledIn(form, login) };
  }
  throw new Error(`the login does not end: ${next.url}`);
}

function filledIn(form: string, login: string): URLSearchParams {
  const values = new URLSearchParams();
  for (const [input] of form.matchAll(/<input[^>]*>/gu)) {
    const [, name = ''] = /name="([^"]*)"/u.exec(input) ?? [];
    const [, value = login] = /value="([^"]*)"/u.exec(input) ?? [];
    if (name !== '') values.set(name, value);
  }
  return values;
}
