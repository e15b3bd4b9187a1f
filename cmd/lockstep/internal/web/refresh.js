// Fetches the page every second and replaces the parts that changed.
"use strict";

// Unchanged nodes stay, which keeps selections and scroll positions.
function patch(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.childNodes.length !== fresh.childNodes.length || !old.cloneNode().isEqualNode(fresh.cloneNode())) {
    old.replaceWith(fresh);
    return;
  }
  [...fresh.childNodes].forEach((child, i) => patch(old.childNodes[i], child));
}

async function refresh() {
  let stale = false;
  try {
    const response = await fetch(location.pathname, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(response.statusText);
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
    patch(document.querySelector("main"), fresh.querySelector("main"));
  } catch {
    stale = true;
  }
  document.getElementById("stale").hidden = !stale;
  setTimeout(refresh, 1000);
}

setTimeout(refresh, 1000);
