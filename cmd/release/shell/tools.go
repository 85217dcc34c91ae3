package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// errQuiet makes a command exit with status 1 without printing a message.
var errQuiet = errors.New("")

// split separates single-letter options from the other arguments.
func split(args []string) (letters string, others []string) {
	for i, arg := range args {
		if arg == "--" {
			return letters, append(others, args[i+1:]...)
		}
		if len(arg) > 1 && arg[0] == '-' {
			letters += arg[1:]
		} else {
			others = append(others, arg)
		}
	}
	return letters, others
}

func cat(args []string) error {
	_, paths := split(args)
	if len(paths) == 0 {
		_, err := io.Copy(os.Stdout, os.Stdin)
		return err
	}
	for _, path := range paths {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		_, err = io.Copy(os.Stdout, file)
		file.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// cp copies files, but not directories.
func cp(args []string) error {
	_, paths := split(args)
	if len(paths) < 2 {
		return errors.New("want a file and where to copy it")
	}
	to := paths[len(paths)-1]
	folder, err := os.Stat(to)
	for _, from := range paths[:len(paths)-1] {
		path := to
		if err == nil && folder.IsDir() {
			path = filepath.Join(to, filepath.Base(from))
		}
		content, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(path, content, 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func mkdir(args []string) error {
	return each(args, func(path string) error { return os.MkdirAll(path, 0o755) })
}

func rm(args []string) error {
	letters, _ := split(args)
	return each(args, func(path string) error {
		if strings.ContainsAny(letters, "rR") {
			return os.RemoveAll(path)
		}
		if err := os.Remove(path); err != nil && !(strings.Contains(letters, "f") && errors.Is(err, os.ErrNotExist)) {
			return err
		}
		return nil
	})
}

func touch(args []string) error {
	return each(args, func(path string) error {
		file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		now := time.Now()
		return errors.Join(file.Close(), os.Chtimes(path, now, now))
	})
}

func each(args []string, do func(path string) error) error {
	_, paths := split(args)
	var all error
	for _, path := range paths {
		all = errors.Join(all, do(path))
	}
	return all
}

func ls(args []string) error {
	letters, paths := split(args)
	if len(paths) == 0 {
		paths = []string{"."}
	}
	show := func(name string, info os.FileInfo) {
		if strings.Contains(letters, "l") {
			fmt.Printf("%v %12d %s ", info.Mode(), info.Size(), info.ModTime().Format("2006-01-02 15:04"))
		}
		fmt.Println(name)
	}
	var all error
	for _, path := range paths {
		info, err := os.Lstat(path)
		if err == nil && !info.IsDir() {
			show(path, info)
			continue
		}
		var entries []os.DirEntry
		if err == nil {
			entries, err = os.ReadDir(path)
		}
		all = errors.Join(all, err)
		for _, e := range entries {
			if info, err := e.Info(); err == nil && (e.Name()[0] != '.' || strings.ContainsAny(letters, "aA")) {
				show(e.Name(), info)
			}
		}
	}
	return all
}

// hostname prints the host name, with -s only up to the first dot, and with -i the IP address.
func hostname(args []string) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	switch letters, _ := split(args); letters {
	case "s":
		name, _, _ = strings.Cut(name, ".")
	case "i":
		addresses, err := net.LookupHost(name)
		if err != nil {
			return err
		}
		name = strings.Join(addresses, " ")
	}
	fmt.Println(name)
	return nil
}

func sleep(args []string) error {
	if len(args) == 1 && args[0] == "infinity" {
		select {}
	}
	for _, arg := range args {
		if _, err := strconv.ParseFloat(arg, 64); err == nil {
			arg += "s"
		}
		d, err := time.ParseDuration(arg)
		if err != nil {
			return err
		}
		time.Sleep(d)
	}
	return nil
}

// grep prints the lines that match, or with -q only says whether there are any.
func grep(args []string) error {
	letters, others := split(args)
	if len(others) == 0 {
		return errors.New("want a pattern")
	}
	pattern := others[0]
	if strings.Contains(letters, "F") {
		pattern = regexp.QuoteMeta(pattern)
	}
	if strings.Contains(letters, "i") {
		pattern = "(?i)" + pattern
	}
	wanted, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	in := io.Reader(os.Stdin)
	for _, path := range others[1:] {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		if in == io.Reader(os.Stdin) {
			in = strings.NewReader("")
		}
		in = io.MultiReader(in, file)
	}
	found := false
	lines := bufio.NewScanner(in)
	for lines.Buffer(nil, 16<<20); lines.Scan(); {
		if wanted.MatchString(lines.Text()) == strings.Contains(letters, "v") {
			continue
		}
		found = true
		if !strings.Contains(letters, "q") {
			fmt.Println(lines.Text())
		}
	}
	if err := lines.Err(); err != nil || found {
		return err
	}
	return errQuiet
}

// curl prints the body of an HTTP GET response. -m sets a timeout in seconds.
func curl(args []string) error {
	within := 30 * time.Second
	for i := 0; i+1 < len(args); i++ {
		if args[i] == "-m" || args[i] == "--max-time" || args[i] == "--connect-timeout" {
			seconds, err := strconv.ParseFloat(args[i+1], 64)
			if err != nil {
				return err
			}
			within = time.Duration(seconds * float64(time.Second))
			args = append(append([]string{}, args[:i]...), args[i+2:]...)
		}
	}
	letters, urls := split(args)
	if len(urls) != 1 {
		return errors.New("want one address; of its options, -f, -s and -m SECONDS are there")
	}
	if !strings.Contains(urls[0], "://") {
		urls[0] = "http://" + urls[0]
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, urls[0], nil)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if strings.Contains(letters, "f") && answer.StatusCode >= 400 {
		return errors.New(answer.Status)
	}
	_, err = io.Copy(os.Stdout, answer.Body)
	return err
}
