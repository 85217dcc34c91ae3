//go:build integration

package operator

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/tests/servertest"
)

// browser is a headless Chromium with one page, driven by the DevTools protocol.
type browser struct {
	t       *testing.T
	in      io.Writer
	answers chan answer
	session string
	calls   *int // of all tabs
}

type answer struct {
	ID     int
	Result json.RawMessage
	Error  *struct{ Message string }
}

// browse starts a browser that can reach only this machine, and stops it when the test ends.
func browse(t *testing.T, language string) *browser {
	t.Helper()
	program, err := exec.LookPath("chromium")
	if err != nil {
		servertest.RequireDependency(t, fmt.Errorf("Debian's package chromium is needed: %w", err))
	}
	theirIn, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, theirOut, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := exec.Command(program, "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-first-run", "--remote-debugging-pipe",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir="+dir, "--accept-lang="+language, "about:blank")
	cmd.ExtraFiles = []*os.File{theirIn, theirOut} // Chromium reads commands from descriptor 3 and writes to descriptor 4
	child, err := subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = theirIn.Close(), theirOut.Close() // the browser has its own copies of these descriptors
	b := &browser{t: t, in: in, answers: make(chan answer, 1), calls: new(int)}
	t.Cleanup(func() {
		_, _ = b.call("Browser.close", nil) // the browser may exit before it answers
		select {
		case <-child.Exited():
		case <-time.After(time.Minute):
		}
		if err := errors.Join(child.Kill(), in.Close(), out.Close()); err != nil {
			t.Error(err)
		}
		wait.Until(t, "the browser's other processes leave its folder alone", func() bool { return os.RemoveAll(dir) == nil })
	})
	go b.read(out)
	return b.newWindow()
}

// newWindow opens another page, which shares the browser's cookies. Unlike a tab, it does not hide the first.
func (b *browser) newWindow() *browser {
	b = &browser{t: b.t, in: b.in, answers: b.answers, calls: b.calls}
	var target struct{ TargetID string }
	b.do("Target.createTarget", map[string]any{"url": "about:blank", "newWindow": true}, &target)
	var attached struct{ SessionID string }
	b.do("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &attached)
	b.session = attached.SessionID
	return b
}

// read forwards the replies to DevTools calls, and discards events.
func (b *browser) read(out io.Reader) {
	defer close(b.answers)
	for r := bufio.NewReader(out); ; {
		text, err := r.ReadBytes(0)
		if err != nil {
			return
		}
		var a answer
		if json.Unmarshal(text[:len(text)-1], &a) == nil && a.ID != 0 {
			b.answers <- a
		}
	}
}

// call calls a DevTools method, and returns its result.
func (b *browser) call(method string, with any) (json.RawMessage, error) {
	*b.calls++
	call := map[string]any{"id": *b.calls, "method": method, "params": with}
	if with == nil {
		delete(call, "params")
	}
	if b.session != "" && method != "Browser.close" {
		call["sessionId"] = b.session
	}
	text, err := json.Marshal(call)
	if err == nil {
		_, err = b.in.Write(append(text, 0))
	}
	if err != nil {
		return nil, err
	}
	select {
	case a, open := <-b.answers:
		if !open || a.Error != nil || a.ID != *b.calls {
			return nil, fmt.Errorf("answer %d to call %d: %+v", a.ID, *b.calls, a.Error)
		}
		return a.Result, nil
	case <-time.After(time.Minute):
		return nil, errors.New("no answer")
	}
}

// do calls a method that must succeed.
func (b *browser) do(method string, with, result any) {
	b.t.Helper()
	text, err := b.call(method, with)
	if err == nil && result != nil {
		err = json.Unmarshal(text, result)
	}
	if err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
}

// open navigates to a URL, and waits until the page has loaded.
func (b *browser) open(url string) {
	b.t.Helper()
	b.do("Page.navigate", map[string]any{"url": url}, nil)
	b.await(fmt.Sprintf("location.href.startsWith(%q) && document.readyState === 'complete'", url))
}

// evaluate evaluates a script in the page, which may be a promise, and returns its text.
func (b *browser) evaluate(script string) (string, error) {
	var got struct {
		Result           struct{ Value any }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	text, err := b.call("Runtime.evaluate", map[string]any{"expression": script, "awaitPromise": true, "returnByValue": true})
	if err == nil {
		err = json.Unmarshal(text, &got)
	}
	if e := got.ExceptionDetails; e != nil {
		err = errors.New(e.Exception.Description)
	}
	return fmt.Sprint(got.Result.Value), err
}

// run evaluates a script that must succeed.
func (b *browser) run(script string) string {
	b.t.Helper()
	text, err := b.evaluate(script)
	if err != nil {
		b.t.Fatalf("%s: %v", script, err)
	}
	return text
}

// await waits until a condition holds in the page. It ignores errors, since evaluation can fail during navigation.
func (b *browser) await(condition string) {
	b.t.Helper()
	wait.NoError(b.t, func() error {
		holds, err := b.evaluate("Boolean(" + condition + ")")
		if holds == "true" {
			return nil
		}
		return fmt.Errorf("%s does not hold (%v): %s", condition, err, b.run("document.title + document.body.innerText"))
	})
}

// picture saves a screenshot if TROUPE_PICTURES names a directory.
func (b *browser) picture(name string) {
	b.t.Helper()
	dir := os.Getenv("TROUPE_PICTURES")
	if dir == "" {
		return
	}
	var got struct{ Data []byte }
	b.do("Page.captureScreenshot", map[string]any{"captureBeyondViewport": true}, &got)
	if err := os.WriteFile(dir+"/"+name+".png", got.Data, 0o644); err != nil {
		b.t.Fatal(err)
	}
}

// press sends key presses, by key name.
func (b *browser) press(keys ...string) {
	b.t.Helper()
	codes := map[string]int{"Tab": 9, "Enter": 13, "Escape": 27, "End": 35, "Home": 36, "ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40}
	for _, key := range keys {
		event := map[string]any{"type": "keyDown", "key": key, "code": key, "windowsVirtualKeyCode": codes[key]}
		if key == "Enter" {
			event["text"] = "\r"
		}
		b.do("Input.dispatchKeyEvent", event, nil)
		event["type"] = "keyUp"
		delete(event, "text")
		b.do("Input.dispatchKeyEvent", event, nil)
	}
}

// screen sets the viewport size and the dark color scheme.
func (b *browser) screen(width, height int, dark bool) {
	b.t.Helper()
	b.do("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}, nil)
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	b.do("Emulation.setEmulatedMedia", map[string]any{"features": []any{map[string]any{"name": "prefers-color-scheme", "value": scheme}}}, nil)
}

// query returns a script for the first element that a selector matches.
func query(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }

func (b *browser) awaitElement(selector string) {
	b.t.Helper()
	b.await(query(selector) + "?.checkVisibility()")
}

func (b *browser) awaitText(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("%[1]s?.checkVisibility() && %[1]s.textContent.includes(%q)", query(selector), text))
}

// click waits until the mouse could reach an element, and clicks it.
func (b *browser) click(selector string) {
	b.t.Helper()
	b.await(`((e) => {
		e.scrollIntoView({ block: 'nearest' });
		const r = e.getBoundingClientRect();
		if (!e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2))) return false;
		e.focus();
		e.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true }));
		return true;
	})(` + query(selector) + ")")
}

// fill types a text over that of a field.
func (b *browser) fill(selector, text string) {
	b.t.Helper()
	b.awaitElement(selector)
	b.run(query(selector) + ".focus(); document.activeElement.select()")
	b.do("Input.insertText", map[string]any{"text": text}, nil)
}
