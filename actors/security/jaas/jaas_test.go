package jaas

import (
	"fmt"
	"strings"
	"testing"
)

// render shows the sections Server and Client as "Server Module{a=1 b=2}; ...", or the first error.
func render(file string) string {
	var b strings.Builder
	for _, name := range []string{"Server", "Client"} {
		section, _, err := Parse(file, name, property)
		if err != nil {
			return err.Error()
		}
		for _, m := range section {
			fmt.Fprintf(&b, "%s %s%v;", name, m.Class, m.Options)
		}
	}
	return b.String()
}

func property(name string) (string, bool) { return "fromprop", name == "pw.prop" }

const unsetProperty = "a value refers with ${...} to a system property that is not set; the name is not shown, because it may be part of a password"

func TestParse_AcceptsJavaSyntaxAndReportsErrorLines(t *testing.T) {
	for _, c := range []struct{ name, file, want string }{
		{"the manual's form", "Server {\n       org.apache.zookeeper.server.auth.DigestLoginModule required\n" +
			"       user_super=\"adminsecret\"\n       user_bob=\"bobsecret\";\n};\n",
			"Server DigestLoginModulemap[user_bob:bobsecret user_super:adminsecret];"},
		{"no quotes", `Server { DigestLoginModule required user_bob=bobsecret; };`, "Server DigestLoginModulemap[user_bob:bobsecret];"},
		{"comments, Client beside Server", "// a line\n/* a\n   block */\nServer { DigestLoginModule required user_bob=\"b\"; };\n# another\n" +
			"Client { DigestLoginModule required username=\"bob\" password=\"b\"; };",
			"Server DigestLoginModulemap[user_bob:b];Client DigestLoginModulemap[password:b username:bob];"},
		{"no last semicolon", `Server { DigestLoginModule required user_bob="b"; }`, "Server DigestLoginModulemap[user_bob:b];"},
		{"no semicolon after the options", `Server { DigestLoginModule required user_bob="b" };`, "Server DigestLoginModulemap[user_bob:b];"},
		{"escapes and signs", `Server { DigestLoginModule required user_bob="a \"b\" c\\d=#e;{}//\101"; };`,
			`Server DigestLoginModulemap[user_bob:a "b" c\d=#e;{}//A];`},
		{"single quotes", `Server { DigestLoginModule required user_bob='b'; };`, "Server DigestLoginModulemap[user_bob:b];"},
		{"names with signs", `Server { DigestLoginModule required user_bob.smith="1" user_bob-smith="2" user_bob@site="3" "user_a b"="4"; };`,
			"Server DigestLoginModulemap[user_a b:4 user_bob-smith:2 user_bob.smith:1 user_bob@site:3];"},
		{"quoted section", `"Server" { DigestLoginModule required user_bob="b"; };`, "Server DigestLoginModulemap[user_bob:b];"},
		{"a property", `Server { DigestLoginModule required user_bob="a${pw.prop}b${/}$"; };`, "Server DigestLoginModulemap[user_bob:afrompropb/$];"},
		{"two modules", `Server { DigestLoginModule REQUIRED user_a="1"; DigestLoginModule optional user_b="2"; };`,
			"Server DigestLoginModulemap[user_a:1];Server DigestLoginModulemap[user_b:2];"},
		{"the same user twice", `Server { DigestLoginModule required user_a="1" user_a="2"; };`, "Server DigestLoginModulemap[user_a:2];"},
		{"blanks round =", `Server{DigestLoginModule required user_a = "1";};`, "Server DigestLoginModulemap[user_a:1];"},
		{"not ASCII", `Server { DigestLoginModule required user_bob="pässword"; };`, "Server DigestLoginModulemap[user_bob:pässword];"},
		{"numbers and paths", `Server { Krb5LoginModule required keyTab=/etc/zk.keytab user_a=123; };`,
			"Server Krb5LoginModulemap[keyTab:/etc/zk.keytab user_a:123];"},
		{"a value that begins with #", `Server { DigestLoginModule required user_a=#1; };`, "Server DigestLoginModulemap[user_a:#1];"},
		{"a property without quotes", `Server { M required a=${pw.prop}/x; };`, "Server Mmap[a:fromprop/x];"},
		{"double braces", `Server { M required a="${{x}}"; };`, "Server Mmap[a:${{x}}];"},
		{"empty", "", ""},
		{"a section without modules", "Server { };", ""},

		{"unset property", `Server { DigestLoginModule required user_bob="${no.such}"; };`, `line 1: ` + unsetProperty},
		{"a template", `Server { M required user_${NAME}="1"; };`,
			"line 1: the name of an option contains ${...}, which is replaced only in values; is the file a template?"},
		{"unknown flag", `Server { DigestLoginModule must user_a="1"; };`, "line 1: want required, requisite, sufficient or optional after the class"},
		{"the same section twice", "Server { M required a=1; };\nServer { M required b=2; };", `line 2: the section "Server" is defined twice`},
		{"commas", `Server { M required user_a="1", user_b="2"; };`, "line 1: JAAS options are separated by spaces, not commas"},
		{"open quote", "Server { M required user_a=\"1;\n };", "line 1: a quoted value has no closing quote"},
		{"open comment", "Server { /* M required a=1; };", "line 1: a /* comment is not closed with */"},
		{"open section", "Server { M required\na=1;", "line 2: want the class of a login module, not the end of the file"},
		{"a word processor's quotes", `Server { M required user_a=“1”; };`, `line 1: “ is not a valid quotation mark in a JAAS file; want "`},
		{"stray bytes", "# \ufffd\nServer { M required user_a=\"\ufffd\"; };", "line 2: the file is not valid UTF-8; save the file as UTF-8"},
		{"a zoo.cfg", "tickTime=2000\ndataDir=/var", "line 1: want { after the name of a section, not ="},
		{"no opening brace", "Server M required a=1; };", "line 1: want { after the name of a section, not a word or value"},
		{"closed too early", "Server { M required user_a=1; };\nuser_b=2; };", "line 2: this option or login module stands after the } that ends its section"},
		{"a module after the end", "Server { };\nM required user_b=2; };", "line 2: this option or login module stands after the } that ends its section"},
		{"a word processor's quotes round the name", "“Server” { M required; };", `line 1: “ is not a valid quotation mark in a JAAS file; want "`},
		{"an open comment before the section", "/* old\nServer { M required user_a=1; };", "line 1: a /* comment is not closed with */"},
		{"commented out, after a broken section", "Kafka { M required a=\"1; };\n/* Server { M required user_a=1; }; */\n// Server { M required; };", ""},
		{"unset property at a line's end", "Server { M required\nuser_a=\"${no.such}\"\n\n;};", `line 2: ` + unsetProperty},
		{"unknown flag at a line's end", "Server {\nM must\nuser_a=1; };", "line 2: want required, requisite, sufficient or optional after the class"},
		{"no flag", "Server {\nM\n};", "line 2: want required after the class, not }"},
		{"no =", "Server { M required\nuser_a\nuser_b=1; };", "line 2: want = after the name of an option, not a word or value"},
		{"no value", "Server { M required\nuser_a=\n};", "line 2: want a value, not }"},
		{"a comma at a line's begin", "Server { M required\nuser_a=1\n, user_b=2; };", "line 3: JAAS options are separated by spaces, not commas"},
		{"open section and empty lines", "Server { M required\na=1;\n\n\n", "line 2: want the class of a login module, not the end of the file"},
		{"line ends of old Macs", "# a comment\rServer {\r// another\rM required user_a=1 user_b; };\r", "line 4: want = after the name of an option, not ;"},
		{"line ends of Windows", "Server {\r\nM must; };\r\n", "line 2: want required, requisite, sufficient or optional after the class"},
		{"no secret is shown", `Server { M required user_a "geheim"; };`, "line 1: want = after the name of an option, not a word or value"},
	} {
		if got := render(c.file); got != c.want {
			t.Errorf("%s: %s\nnot %s", c.name, got, c.want)
		}
	}
}

func wantUserA(t *testing.T, file string) {
	t.Helper()
	section, _, err := Parse(file, "Server", property)
	if err != nil || len(section) != 1 || fmt.Sprint(section[0].Options) != "map[user_a:1]" {
		t.Errorf("%s\ngives %v, %v; want one module with user_a=1", file, section, err)
	}
}

// TestParse_IgnoresErrorsInOtherSections puts a broken section before and after the one that is read.
func TestParse_IgnoresErrorsInOtherSections(t *testing.T) {
	const server = "Server { M required user_a=\"1\"; };\n"
	for _, other := range []string{
		`Kafka { M required keyTab="${kafka.home}/k"; };`,
		`Kafka { M required user_${NAME}=${PASSWORD}; };`,
		`Kafka { M required password={{ vault.password }} b="}"; };`,
		`Kafka { M required a="1", b="2"; };`,
		`Kafka { M must a; };`,
		`Kafka { M required a=“1”; };`,
		"Kafka { M required a=\"p\ufffdss\"; };",
		`Kafka { M required a="1; };`,
		`Kafka { M required a="Server { M required user_b=2; };";`,
		`Kafka { M required; }; Kafka { M required; };`,
		`Kafka { M required keyTab=/etc/*.keytab; };`,
		`Kafka { M required /* to do; };`,
		`Kafka { M required password=Server{1}; };`,
		`Kafka Server { M required user_b=2; };`,
		`“Kafka” { M required; };`,
		`{ M required; };`,
		`Kafka { M required; }; };`,
		`Kafka { M required a=1; }; b=2; };`,
	} {
		for _, file := range []string{other + "\n" + server, other + " " + server, server + other, other + "\n/* users */ " + server} {
			wantUserA(t, file)
		}
	}
}

// TestParse_FindsSectionAfterAnyTypoInAnother deletes each character of another section, and inserts each sign there.
func TestParse_FindsSectionAfterAnyTypoInAnother(t *testing.T) {
	const server = "Server {\n /* users */ M required user_a=\"1\";\n};\n"
	const other = "Kafka {\n  a.Module required // why\n  /* who */ user=\"b\"\n  password=\"c\";\n};\n"
	for i := range len(other) - 1 {
		typos := []string{other[:i] + other[i+1:]}
		for _, sign := range `{};=,"'\/*#“` + "\ufffd" {
			typos = append(typos, other[:i]+string(sign)+other[i:])
		}
		for _, typo := range typos {
			wantUserA(t, typo+server)
			if looksLikeOption := strings.Contains(typo[:len("Kafka {")], "="); !looksLikeOption {
				wantUserA(t, server+typo)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("Server { M required a=\"1\\101\" b='2' /* x */ c=3; }; # end")
	f.Fuzz(func(t *testing.T, file string) {
		if _, _, err := Parse(file, "Server", property); err != nil && !strings.HasPrefix(err.Error(), "line ") {
			t.Error(err)
		}
	})
}

func TestParse_KeepsTheLastPasswordOfAUserWhole(t *testing.T) {
	for _, class := range []string{"DigestLoginModule", "PlainLoginModule", "ScramLoginModule"} {
		section, _, err := Parse("Server { "+class+` required user_bob="old" user_bob="a${b"; };`, "Server", nil)
		if err != nil || !section[0].IsDigest() || section[0].Options["user_bob"] != "a${b" || len(section[0].DuplicateOptions) != 1 {
			t.Errorf("got %+v, %v; want a digest module with the password a${b, and one duplicate", section, err)
		}
	}
}
