// Asks Apache ZooKeeper which spellings lift a protection:
//
//	java Protections.java CLASSPATH >protections.txt

import java.io.StringReader;
import java.lang.reflect.AccessibleObject;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;

public class Protections {
    /** Reads from a loaded ZooKeeper whether a protection is lifted. */
    interface Probe {
        boolean isLifted(ZooKeeper zk) throws Exception;
    }

    record Case(String key, List<String> values, Probe probe) {}

    static final List<String> ON = List.of("true", "TRUE", "yes", "YES");
    static final List<String> OFF = List.of("false", "FALSE", "no", "NO");

    static final List<Case> CASES = List.of(
        new Case("skipACL", ON, zk -> (boolean) zk.field("server.ZooKeeperServer", "skipACL", null)),
        new Case("forceSync", OFF, zk -> !(boolean) zk.field("server.persistence.FileTxnLog", "forceSync",
            zk.type("server.persistence.FileTxnLog").getConstructor(java.io.File.class).newInstance(new java.io.File(".")))),
        new Case("allowSaslFailedClients", ON, zk -> zk.ask("server.ZooKeeperServer", "shouldAllowSaslFailedClientsConnect", null)),
        new Case("4lw.commands.whitelist", List.of("dump", "*"),
            zk -> (boolean) zk.type("server.command.FourLetterCommands").getMethod("isEnabled", String.class).invoke(null, "dump")),
        new Case("DigestAuthenticationProvider.superDigest", List.of("super:x"),
            zk -> zk.field("server.auth.DigestAuthenticationProvider", "superDigest", null) != null),
        property("X509AuthenticationProvider.superUser"),
        property("SASLAuthenticationProvider.superPassword"),
        property("superUser"),
        property("superUser.1"),
        property("security.auth_to_local"),
        new Case("kerberos.removeHostFromPrincipal", ON, zk -> zk.askHandler("SYSPROP_REMOVE_HOST")),
        new Case("kerberos.removeRealmFromPrincipal", ON, zk -> zk.askHandler("SYSPROP_REMOVE_REALM")),
        new Case("ssl.clientAuth", List.of("none", "NONE", "want"), zk -> !zk.type("common.X509Util$ClientAuth")
            .getMethod("fromPropertyValue", String.class).invoke(null, System.getProperty("zookeeper.ssl.clientAuth")).toString().equals("NEED")),
        new Case("ssl.hostnameVerification", OFF, zk -> !zk.askTLS("Client", "isServerHostnameVerificationEnabled")),
        new Case("ssl.allowReverseDnsLookup", ON, zk -> zk.askTLS("Client", "allowReverseDnsLookup")),
        new Case("ssl.quorum.hostnameVerification", OFF, zk -> !zk.askTLS("Quorum", "isServerHostnameVerificationEnabled")),
        new Case("ssl.quorum.clientHostnameVerification", OFF, zk -> !zk.askTLS("Quorum", "isClientHostnameVerificationEnabled")),
        new Case("metricsProvider.ssl.need.client.auth", OFF, zk -> !Boolean.parseBoolean(
            ((Properties) zk.config.getClass().getMethod("getMetricsProviderConfiguration").invoke(zk.config)).getProperty("ssl.need.client.auth", "true"))));

    /** ZooKeeper takes any value of these system properties, and reads them only when a client authenticates. */
    static Case property(String key) {
        return new Case(key, List.of("x"), zk -> System.getProperty("zookeeper." + key) != null);
    }

    /** ZooKeeper's classes, loaded anew, since many read a property only once. */
    static class ZooKeeper {
        final URLClassLoader loader;
        final Object config;

        ZooKeeper(URL[] jars, String line) throws Exception {
            loader = new URLClassLoader(jars, Protections.class.getClassLoader());
            Thread.currentThread().setContextClassLoader(loader);
            Properties file = new Properties();
            file.load(new StringReader("dataDir=/data\nclientPort=2181\n" + line));
            config = type("server.quorum.QuorumPeerConfig").getConstructor().newInstance();
            config.getClass().getMethod("parseProperties", Properties.class).invoke(config, file);
        }

        Class<?> type(String name) throws Exception {
            return loader.loadClass("org.apache.zookeeper." + name);
        }

        Object field(String type, String name, Object of) throws Exception {
            return opened(type(type).getDeclaredField(name)).get(of);
        }

        boolean ask(String type, String method, Object of) throws Exception {
            return (boolean) opened(type(type).getDeclaredMethod(method)).invoke(of);
        }

        boolean askHandler(String constant) throws Exception {
            String handler = "server.auth.SaslServerCallbackHandler";
            return (boolean) opened(type(handler).getDeclaredMethod("isSystemPropertyTrue", String.class))
                .invoke(type(handler).getConstructor(Map.class).newInstance(Map.of()), field(handler, constant, null));
        }

        boolean askTLS(String side, String method) throws Exception {
            Class<?> settings = type("common.ZKConfig");
            return (boolean) opened(type("common.X509Util").getDeclaredMethod(method, settings))
                .invoke(type("common." + side + "X509Util").getConstructor().newInstance(), settings.getConstructor().newInstance());
        }

        static <T extends AccessibleObject> T opened(T member) {
            member.setAccessible(true);
            return member;
        }
    }

    public static void main(String[] args) throws Exception {
        List<URL> jars = new ArrayList<>();
        for (String jar : args[0].split(":")) {
            jars.add(Path.of(jar).toUri().toURL());
        }
        Properties initial = (Properties) System.getProperties().clone();
        for (Case c : CASES) {
            for (String place : List.of("line ", "line zookeeper.", "flag -Dzookeeper.", "flag -D")) {
                for (String value : c.values) {
                    System.setProperties((Properties) initial.clone());
                    String key = place.substring(5) + c.key;
                    boolean isFlag = place.startsWith("flag");
                    if (isFlag) {
                        System.setProperty(key.substring(2), value);
                    }
                    ZooKeeper zk = new ZooKeeper(jars.toArray(URL[]::new), isFlag ? "" : key + "=" + value);
                    System.out.println(place + c.key + "=" + value + (c.probe.isLifted(zk) ? " lifts" : " keeps"));
                    zk.loader.close();
                }
            }
        }
    }
}
